import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import AWSAPI

@Suite struct EndpointTests {
    private static let ec2 = AWSService(
        name: "EC2", id: "EC2", endpointPrefix: "ec2", signingName: "ec2", version: "v", wire: .ec2, isGlobal: false)
    private static let iam = AWSService(
        name: "IAM", id: "IAM", endpointPrefix: "iam", signingName: "iam", version: "v", wire: .query, isGlobal: true)
    private static let route53 = AWSService(
        name: "Route53", id: "Route 53", endpointPrefix: "route53", signingName: "route53", version: "v", wire: .restXML, isGlobal: true)
    private static let kms = AWSService(
        name: "KMS", id: "KMS", endpointPrefix: "kms", signingName: "kms", version: "v", wire: .json(prefix: "p"), isGlobal: false)
    private static let loadBalancers = AWSService(
        name: "ELBv2", id: "Elastic Load Balancing v2", endpointPrefix: "elasticloadbalancing", signingName: "elasticloadbalancing",
        version: "v", wire: .query, isGlobal: false)

    @Test(arguments: [
        (ec2, "eu-west-1", "https://ec2.eu-west-1.amazonaws.com", "eu-west-1"),
        (loadBalancers, "cn-north-1", "https://elasticloadbalancing.cn-north-1.amazonaws.com.cn", "cn-north-1"),
        (iam, "eu-west-1", "https://iam.amazonaws.com", "us-east-1"),
        (iam, "cn-northwest-1", "https://iam.cn-north-1.amazonaws.com.cn", "cn-north-1"),
        (iam, "us-gov-east-1", "https://iam.us-gov.amazonaws.com", "us-gov-west-1"),
        (route53, "ap-southeast-2", "https://route53.amazonaws.com", "us-east-1"),
        (route53, "cn-north-1", "https://route53.amazonaws.com.cn", "cn-northwest-1"),
        (route53, "us-gov-west-1", "https://route53.us-gov.amazonaws.com", "us-gov-west-1"),
    ])
    func defaultEndpointsAreResolved(_ service: AWSService, _ region: String, _ url: String, _ signing: String) throws {
        let endpoint = try AWSEndpoint(service, region: region, settings: Sample.settings([:]))
        #expect(endpoint.url.absoluteString == url && endpoint.signingRegion == signing)
    }

    struct Hosts: Sendable {
        var region: String
        var isFIPS: Bool
        var isDualStack: Bool
        /// The host names of EC2, KMS, IAM, Route 53 and a bucket, according to botocore's endpoint rules.
        var names: [String]
    }

    private static let variants: [Hosts] = [
        Hosts(
            region: "us-east-2", isFIPS: true, isDualStack: false,
            names: [
                "ec2-fips.us-east-2.amazonaws.com", "kms-fips.us-east-2.amazonaws.com", "iam-fips.amazonaws.com",
                "route53-fips.amazonaws.com", "plain.s3-fips.us-east-2.amazonaws.com",
            ]),
        Hosts(
            region: "us-east-2", isFIPS: false, isDualStack: true,
            names: [
                "ec2.us-east-2.api.aws", "kms.us-east-2.api.aws", "iam.global.api.aws", "route53.global.api.aws",
                "plain.s3.dualstack.us-east-2.amazonaws.com",
            ]),
        Hosts(
            region: "us-east-2", isFIPS: true, isDualStack: true,
            names: [
                "ec2-fips.us-east-2.api.aws", "kms-fips.us-east-2.api.aws", "iam-fips.global.api.aws", "route53-fips.global.api.aws",
                "plain.s3-fips.dualstack.us-east-2.amazonaws.com",
            ]),
        Hosts(
            region: "us-gov-east-1", isFIPS: true, isDualStack: false,
            names: [
                "ec2.us-gov-east-1.amazonaws.com", "kms-fips.us-gov-east-1.amazonaws.com", "iam.us-gov.amazonaws.com",
                "route53.us-gov.amazonaws.com", "plain.s3-fips.us-gov-east-1.amazonaws.com",
            ]),
        Hosts(
            region: "us-gov-east-1", isFIPS: false, isDualStack: true,
            names: [
                "ec2.us-gov-east-1.api.aws", "kms.us-gov-east-1.api.aws", "iam.us-gov.api.aws", "route53.us-gov.api.aws",
                "plain.s3.dualstack.us-gov-east-1.amazonaws.com",
            ]),
        Hosts(
            region: "us-gov-east-1", isFIPS: true, isDualStack: true,
            names: [
                "ec2-fips.us-gov-east-1.api.aws", "kms-fips.us-gov-east-1.api.aws", "iam.us-gov.api.aws", "route53.us-gov.api.aws",
                "plain.s3-fips.dualstack.us-gov-east-1.amazonaws.com",
            ]),
        Hosts(
            region: "cn-northwest-1", isFIPS: false, isDualStack: true,
            names: [
                "ec2.cn-northwest-1.api.amazonwebservices.com.cn", "kms.cn-northwest-1.api.amazonwebservices.com.cn",
                "iam.global.api.amazonwebservices.com.cn", "route53.global.api.amazonwebservices.com.cn",
                "plain.s3.dualstack.cn-northwest-1.amazonaws.com.cn",
            ]),
    ]

    @Test(arguments: variants) func fipsAndDualStackHosts(_ hosts: Hosts) throws {
        let settings = try Sample.settings([
            "AWS_REGION": hosts.region, "AWS_USE_FIPS_ENDPOINT": "\(hosts.isFIPS)", "AWS_USE_DUALSTACK_ENDPOINT": "\(hosts.isDualStack)",
        ])
        let services = [Self.ec2, Self.kms, Self.iam, Self.route53]
        var urls = try services.map { try AWSEndpoint($0, region: hosts.region, settings: settings).url.absoluteString }
        urls.append(try S3Address(bucket: "plain", settings: settings).endpoint.absoluteString)
        let expected = hosts.names.map { "https://\($0)" }
        #expect(urls == expected)
    }

    @Test func profileEnablesFIPSAndDualStack() async throws {
        try await Sample.withFiles(config: "[default]\nuse_fips_endpoint = True\nuse_dualstack_endpoint = true\n") { home throws in
            func url(_ more: [String: String], region: String = "us-east-1") throws -> String {
                try AWSEndpoint(Self.ec2, region: region, settings: AWSSettings(home.merging(more) { $1 })).url.absoluteString
            }
            #expect(try url([:]) == "https://ec2-fips.us-east-1.api.aws")
            #expect(try url(["AWS_USE_FIPS_ENDPOINT": "false"]) == "https://ec2.us-east-1.api.aws")
            #expect(try url(["AWS_ENDPOINT_URL": "http://127.0.0.1:4"]) == "http://127.0.0.1:4")
            let slip = #expect(throws: SlipwayError.self) { try url(["AWS_USE_FIPS_ENDPOINT": "yes"]) }
            #expect(slip?.code == .usage && slip?.cause == "$AWS_USE_FIPS_ENDPOINT is 'yes'")
            let china = #expect(throws: SlipwayError.self) { try url([:], region: "cn-north-1") }
            #expect(china?.code == .usage && china?.cause.contains("cn-north-1 has none") == true)
        }
    }

    @Test(arguments: ["", "europe", "eu-west", "eu-west-1/../x", "us-iso-east-1", "eusc-de-east-1", "EU-WEST-1"])
    func invalidRegionIsRejected(_ region: String) throws {
        let settings = try Sample.settings([:])
        let error = #expect(throws: SlipwayError.self) { try AWSEndpoint(Self.ec2, region: region, settings: settings) }
        #expect(error?.code == .usage && error?.hint != nil)
    }

    @Test func settingsOverrideEndpoints() async throws {
        let config = """
            [default]
            services = local
            endpoint_url = http://127.0.0.1:3
            [services local]
            ec2 =
              endpoint_url = http://127.0.0.1:1
            elastic_load_balancing_v2 =
              endpoint_url = http://127.0.0.1:2
              other = x
            """
        try await Sample.withFiles(config: config) { home in
            let settings = try AWSSettings(home)
            func url(_ service: AWSService, _ more: [String: String] = [:]) throws -> String {
                try AWSEndpoint(service, region: "eu-west-1", settings: AWSSettings(home.merging(more) { $1 })).url.absoluteString
            }
            #expect(try url(Self.ec2) == "http://127.0.0.1:1" && url(Self.loadBalancers) == "http://127.0.0.1:2")
            #expect(try url(Self.iam) == "http://127.0.0.1:3")
            #expect(try url(Self.iam, ["AWS_ENDPOINT_URL": "http://127.0.0.1:4"]) == "http://127.0.0.1:4")
            #expect(try url(Self.ec2, ["AWS_ENDPOINT_URL": "http://127.0.0.1:4"]) == "http://127.0.0.1:1")
            let own = [
                "AWS_ENDPOINT_URL_ELASTIC_LOAD_BALANCING_V2": "http://127.0.0.1:5", "AWS_ENDPOINT_URL_ROUTE_53": "http://127.0.0.1:6",
            ]
            #expect(try url(Self.loadBalancers, own) == "http://127.0.0.1:5" && url(Self.route53, own) == "http://127.0.0.1:6")
            #expect(try AWSEndpoint(Self.route53, region: "eu-west-1", settings: settings).signingRegion == "us-east-1")
        }
    }

    @Test func retrySettingsAreParsed() throws {
        #expect(try Sample.settings([:]).attempts() == 3 && Sample.settings([:]).retryMode() == .standard)
        #expect(try Sample.settings(["AWS_MAX_ATTEMPTS": "7"]).attempts() == 7)
        #expect(try Sample.settings(["AWS_RETRY_MODE": "Adaptive"]).retryMode() == .adaptive)
        #expect(try Sample.settings(["AWS_RETRY_MODE": "legacy"]).retryMode() == .standard)
        for wrong in ["0", "-1", "many"] {
            let error = #expect(throws: SlipwayError.self) { try Sample.settings(["AWS_MAX_ATTEMPTS": wrong]).attempts() }
            #expect(error?.code == .usage && error?.cause == "$AWS_MAX_ATTEMPTS is '\(wrong)'")
        }
        let error = #expect(throws: SlipwayError.self) { try Sample.settings(["AWS_RETRY_MODE": "fast"]).retryMode() }
        #expect(error?.code == .usage && error?.hint?.contains("adaptive") == true)
    }
}
