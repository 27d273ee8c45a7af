import Administration
import ClientAPI

extension FailoverClient {
    /// Warns of each value of a server's `--region` that the topology lacks.
    func warnOfUnknownRegions(among regions: [String]) async {
        for warning in await warnings(aboutRegions: regions) { ServerOutput.complain("warning: \(warning)") }
    }
}
