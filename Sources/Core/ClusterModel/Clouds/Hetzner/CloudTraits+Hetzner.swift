extension CloudTraits {
    static let hetzner = CloudTraits(
        settingsField: "hetzner", instanceTypes: [], defaultInstanceType: "cpx22", defaultZones: ["fsn1"], zoneExample: "fsn1",
        // The network and broadcast addresses, and the gateway.
        machineRangePrefixes: 16...28, reservedAddresses: 3, sharesAPIAddress: false,
        // Every process on a server can read its user data.
        hostKeysAreSeeds: true, sharesHost: false, alwaysHasEgress: true, usesExistingHosts: false, hasSpotInstances: false,
        machinesHaveRoles: false, isCheckedInPreview: true, cloudController: "hcloud", accessWarning: nil,
        changesNetworkPart: { _, _, _ in true }, title: "Hetzner Cloud", metadataAddress: "169.254.169.254", proxiesAPILocally: true,
        hasReplaceableAddress: true, hasPrivateInterface: true, volumeZoneLabel: "csi.hetzner.cloud/location", sellsOutOnDemand: true,
        rentsMachines: true,
        limitsRequests: true, credentialVariables: ["HCLOUD_TOKEN"])
}
