import ClusterModel

extension SlipwayError {
    /// Adds the way out for a rendered chart that Helm itself might install.
    func pointingToHelm(for entry: ManifestSpec?) -> SlipwayError {
        guard entry?.settings.chart != nil, code == .failed else { return self }
        var error = self
        let advice: Advice = "in helmReleases, Helm installs the chart its own way, and wait: false skips waiting for its pods"
        error.hint = [hint, advice].compactMap(\.self).joined(separator: "; ")
        return error
    }
}
