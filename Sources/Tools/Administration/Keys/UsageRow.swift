package import ClientAPI

/// Who used a key, and which clusters need it.
package struct UsageRow: Encodable {
    /// When a principal last used a version in a region.
    package struct Caller: Encodable {
        let version: UInt32
        let principal: String
        let region: String
        let lastUsed: String
    }

    /// How much one version has been used.
    package struct Total: Encodable {
        let version: UInt32
        let uses: UInt64
        let bytes: UInt64
    }

    package let callers: [Caller]
    package let totals: [Total]
    package let silentHolders: [String]
    package let clusters: [ClusterRecordRow]

    package init(_ usage: Claviger_V1_KeyUsage) {
        callers = usage.callers.map {
            Caller(
                version: $0.version, principal: $0.principal, region: $0.region,
                lastUsed: Timestamp.text($0.lastUsed) ?? "-")
        }
        totals = usage.totals.map { Total(version: $0.version, uses: $0.uses, bytes: $0.bytes) }
        silentHolders = usage.silentHolders
        clusters = usage.clusterRecords.map(ClusterRecordRow.init)
    }

    package func text(ifEmpty none: String) -> String {
        let rows = callers.map { ["\($0.version)", $0.principal, $0.lastUsed, $0.region] }
        var parts = [rows.isEmpty ? none : Output.table(["version", "principal", "last used", "region"], rows)]
        if !totals.isEmpty {
            let sums = totals.map { ["\($0.version)", "\($0.uses)", "\($0.bytes)"] }
            parts.append(Output.table(["version", "encrypted or signed", "bytes"], sums))
        }
        parts += ClusterRecordRow.sections(clusters, withCounts: true)
        if !silentHolders.isEmpty {
            parts.append(
                "no answer from \(silentHolders.joined(separator: ", ")): the latest uses there may be missing")
        }
        return parts.joined(separator: "\n\n")
    }
}
