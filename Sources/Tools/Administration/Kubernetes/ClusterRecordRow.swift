import Bytes
package import ClientAPI
import KeyModel

/// The record of one cluster on one key, as commands show it.
package struct ClusterRecordRow: Encodable {
    /// The objects of one resource under one version.
    package struct CountRow: Encodable {
        /// Nil for the resources that the record does not name.
        @Nullable package var resource: String?
        package let version: UInt32
        package let objects: UInt64
    }

    package let cluster: String
    package let key: String
    package let keyID: String
    /// `live` or `snapshot`.
    package let source: String
    @Nullable package var inspected: String?
    package let ageSeconds: Int64
    package let foundVersions: [UInt32]
    @Nullable package var neededFrom: UInt32?
    package let counts: [CountRow]
    /// The versions whose scheduled destruction waits for this record.
    package let heldVersions: [UInt32]
    package let warnings: [String]

    package init(_ record: Claviger_V1_ClusterRecord) {
        cluster = record.cluster
        key = record.key
        keyID = Hexadecimal.encode(Array(record.keyID))
        source = record.live ? "live" : "snapshot"
        inspected = Timestamp.text(record.inspected)
        ageSeconds = max(0, MomentArgument.now - max(0, record.inspected)) / 1000
        foundVersions = Set(record.counts.map(\.version)).sorted()
        neededFrom = record.live ? record.neededFrom : nil
        counts = record.counts.map {
            CountRow(resource: $0.resource.unlessEmpty, version: $0.version, objects: $0.objects)
        }
        heldVersions = record.risks.filter(\.holdsDestruction).map(\.version)
        warnings = record.risks.compactMap { Self.warning(about: $0, of: record) }
    }

    /// As `1, 3 and later`.
    package var needs: String {
        let older = foundVersions.filter { $0 < neededFrom ?? .max }.map { "\($0)" }
        return (older + (neededFrom.map { ["\($0) and later"] } ?? [])).joined(separator: ", ")
    }

    private var age: String {
        let units: [(seconds: Int64, name: String)] = [(86_400, "day"), (3600, "hour"), (60, "minute")]
        let unit = units.first { $0.seconds <= ageSeconds } ?? (1, "second")
        return (ageSeconds / unit.seconds).counted(unit.name)
    }

    private var objects: UInt64 { counts.reduce(0) { $0 + min($1.objects, ~$0) } }

    package static let columns: [Column<ClusterRecordRow>] = [
        Column("cluster") { $0.cluster }, Column("key") { $0.key }, Column("source") { $0.source },
        Column("needs versions") { $0.needs }, Column("objects") { "\($0.objects)" },
        Column("inspected") { $0.inspected ?? "-" }, Column("age") { $0.age },
    ]

    /// The records of one key, and their warnings. Empty without records.
    package static func sections(_ rows: [ClusterRecordRow], withCounts: Bool = false) -> [String] {
        guard !rows.isEmpty else { return [] }
        var sections = [Output.table(columns.filter { $0.title != "key" }, of: rows)]
        let counts = rows.flatMap { row in
            row.counts.map { [row.cluster, $0.resource ?? "(others)", "\($0.version)", "\($0.objects)"] }
        }
        if withCounts, !counts.isEmpty {
            sections.append(Output.table(["cluster", "resource", "version", "objects"], counts))
        }
        let warnings = rows.flatMap(\.warnings).map { "WARNING: \($0)" }
        return warnings.isEmpty ? sections : sections + [warnings.joined(separator: "\n")]
    }

    private static func warning(about risk: Claviger_V1_ClusterRecord.Risk, of record: Claviger_V1_ClusterRecord)
        -> String?
    {
        let isMerged = risk.madeAs != 0
        let original = isMerged ? risk.madeAs : risk.version
        let hasObjects = record.counts.contains { $0.version == original }
        // A record counts by the number in the ciphertexts, which a merged version shares with another one.
        let relation = isMerged ? "may have objects under" : hasObjects ? "has objects under" : "may write with"
        let subject = "\(record.cluster) \(relation) version \(risk.version) of \(record.key)"
        guard !risk.decrypts else {
            return "\(subject), which expires at \(Timestamp.text(risk.expires) ?? "-") whatever is recorded: import a "
                + "new version and rewrite the cluster before that"
        }
        let option = "\(record.key) --version \(risk.state == .archived ? original : risk.version)"
        let lost = "An API server that starts cannot read such objects"
        switch KeyStatus(rawValue: risk.state.rawValue) {
        case .pendingDestruction:
            let fate = risk.holdsDestruction ? "which this record holds back" : "with an override of this record"
            return "\(subject), which is scheduled for destruction, \(fate). \(lost): run `claviger key cancel-destroy "
                + "\(option)`"
        case .archived:
            return "\(subject), which is below the floor. \(lost): run `claviger key floor \(option)`"
        case .destroyed, .expired:
            // Nothing can be written with such a version any more.
            guard hasObjects else { return nil }
            return "\(subject), which is \(risk.state == .expired ? "expired" : "destroyed"). \(lost): restart no API "
                + "server, and run `claviger kubernetes rewrite` while one still has them in memory"
        case let state?: return "\(subject), which is \(state.text). \(lost): see `claviger key show \(record.key)`"
        case nil:
            return "\(subject), which the key does not have. \(lost): restore it with `claviger restore --key` from a "
                + "later backup"
        }
    }
}
