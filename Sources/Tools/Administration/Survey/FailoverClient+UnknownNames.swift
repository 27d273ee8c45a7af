import AuditFormats
package import ClientAPI
import NIOCore

/// Finds the names in a server's options that the topology lacks. If no node answers, it finds none.
extension FailoverClient {
    /// An unknown region is not refused, because the server must still start after a region has been removed.
    package func warnings(aboutRegions regions: [String]) async -> [String] {
        guard !regions.isEmpty, let described = try? await describeFederation(timeout: .seconds(5)) else { return [] }
        let known = described.regions.map(\.name)
        let unknown = regions.filter { !known.isEmpty && !known.contains($0) }
        return unknown.map { "--region \($0) has no effect, because the topology has no such region" }
    }

    /// An unknown jurisdiction is probably a slip. It is not refused, because the machine may really be there, and its
    /// user would then have to leave the option out.
    package func warnings(aboutJurisdictions jurisdictions: [String]) async -> [String] {
        guard !jurisdictions.isEmpty, let described = try? await describeFederation(timeout: .seconds(5))
        else { return [] }
        let known = Set(described.regions.flatMap(\.jurisdictions) + described.placements.flatMap(\.jurisdictions))
        let names = PrintableText.escaped(known.sorted().joined(separator: ", "))
        let unknown = jurisdictions.filter { !known.isEmpty && !known.contains($0) }
        return unknown.map {
            "no region has the jurisdiction \($0), so all placements are closed; the topology has \(names)"
        }
    }
}
