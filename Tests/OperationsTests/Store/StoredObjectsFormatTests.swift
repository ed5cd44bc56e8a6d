import ClusterModel
import Foundation
import HostFiles
import Testing

@testable import Operations

/// The stored form of the objects of a chart.
@Suite struct StoredObjectsFormatTests {
    /// Format 1. Never change this: later releases must read it.
    private static let fixture = """
        H4sIAAAAAAACA21Ry07DMBD8lWrPUfrilBsnEFwQlSrUpofF2TZWEtvY64JU5d9Zp9AG0Zvteezs+AR76zvkNfmgrYFinsGBDHlkqqA4wYqUJ54Etp6mobZu
        klfImDsM4dN64WxHgl2fgT4Y4VaP1jYhoS+2mqiaVAM7AY2LHJKxwY6ggGQJGXj6iBQ4Aej0T5pBjjl9YedaypXtpsd5clFtDEx+payj6lmb6gbzPhGb+E7e
        EFO4LAjzfHmXL2VmShAcqiFG2m/I0RKGUbAjthIs5fLkWq1Qzote1gzErM1hgBR51nsBZdArHfWlSlWj56vZ/4nJyEY/vMxm6Wojt9rIfTuuQmBZPYPUfZp4
        rR82i3XcvD3V1cO6SQaN9CHP548TSUeMv7K/pd+I00tpQX6rw/NiEj+MaxXm9lQOyhKKUkKV0O9E9w115p1vSQIAAA==
        """

    private func fixture() throws -> [UInt8] { [UInt8](try #require(Data(base64Encoded: Self.fixture, options: .ignoreUnknownCharacters))) }

    @Test func formatOneIsReadAndWrittenUnchanged() throws {
        let objects = try StoredObjects(decoding: Secret(try fixture()))
        #expect(objects.inputs.settings.chart == "shop" && objects.inputs.request.values["replicas"] == 2)
        #expect(objects.generated == ["Secret store/shop .data.password": ["generated"]] && objects.outline.count == 1)
        let (written, original) = (Gzip.decompress(try objects.encoded().reveal()), Gzip.decompress(try fixture()))
        #expect(written == original)
    }

    @Test func formatTwoIsReadAndWrittenUnchanged() throws {
        // Never change this either.
        let text = """
            H4sIAAAAAAACA2WQwWrDMAyGX2XoHNatx8AOY5fBjoVeyg6qoyaiie3JcrcR8u6T07AGejGSrP/TL43gOhSFeoQjexSmVOK5uGEXPNSw+X59gamChk7sWTl4
            6zl8VqD0o6v2t/I+/uLQm8jjQPVD6kKEybSnIAPqniRxYW4raMmToFJjAGvg1geh5j2E80JnH/MVX1iGnGEVCH1lSrNljLwgF43rc1KSnQuRmg/2zVI/5yOJ
            J6X0bwEMVcApopvpavNnfE+YVvMu2OfrVYRizw4t3padEqmyb28XuGmclMmQY2MbltulkGUe81SykLVnb+lhvYP9Xp5NfDbfFu/ICanlAykaB+9Pce9/mmzb
            5Doais1xmv4AhP7PZuEBAAA=
            """
        let fixture = [UInt8](try #require(Data(base64Encoded: text, options: .ignoreUnknownCharacters)))
        let objects = try StoredObjects(decoding: Secret(fixture))
        #expect(objects.chart?.files == ["chart/Chart.yaml": Data("name: shop".utf8), "chart/icon": Data([255, 0])])
        #expect(Gzip.decompress(try objects.encoded().reveal()) == Gzip.decompress(fixture))
    }

    @Test func newerAndDamagedContentIsRefused() throws {
        var newer = try StoredObjects(decoding: Secret(try fixture()))
        newer.formatVersion = 3
        let cases = [(try newer.encoded(), "format version is 3"), (Secret(Array(try fixture().dropLast(9))), "damaged")]
        for (content, words) in cases {
            let error = #expect(throws: SlipwayError.self) { try StoredObjects(decoding: content) }
            #expect(error?.code == .refused && error?.cause.contains(words) == true)
        }
    }
}
