import ClientAPI
import NIOCore

extension FailoverClient {
    /// Warns of each value of a server's `--region` that the topology lacks. Such a name is not refused, because the
    /// server must still start after a region has been removed.
    func warnOfUnknownRegions(among regions: [String]) async {
        guard !regions.isEmpty, let described = try? await describeFederation(timeout: .seconds(5)) else { return }
        let known = described.regions.map(\.name)
        for name in regions where !known.isEmpty && !known.contains(name) {
            ServerOutput.complain("warning: --region \(name) has no effect, because the topology has no such region")
        }
    }
}
