import ClusterModel

extension Conversion {
    /// Converts the pod identity webhook and the Load Balancer Controller. Call it after the issuer is converted.
    mutating func convertAWSAddons() {
        let webhook = old["podIdentityWebhook.enabled"]
        if webhook.flag == true, aws.issuerStore != nil {
            add(AddonSpec(name: AddonSpec.podIdentityWebhook))
            ledger.record(webhook, .carried("the add-on \(AddonSpec.podIdentityWebhook)"))
        }
        let controller = old["awsLoadBalancerController.enabled"]
        if controller.flag == true {
            add(AddonSpec(name: AddonSpec.loadBalancerController))
            ledger.record(controller, .changed("the add-on \(AddonSpec.loadBalancerController), which has only instance targets"))
        }
    }

    mutating func add(_ addon: AddonSpec) { cluster.spec.addons = (cluster.spec.addons ?? []) + [addon] }
}
