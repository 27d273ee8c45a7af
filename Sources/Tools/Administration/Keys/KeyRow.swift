import Bytes
package import ClientAPI
import KeyModel
import ProgramSupport

/// A key as commands show it.
package struct KeyRow: Encodable {
    /// One version of the key, with the dates of its states.
    package struct VersionRow: Encodable {
        package let version: UInt32
        package let state: String
        @Nullable var created: String?
        @Nullable var activated: String?
        @Nullable var deactivated: String?
        @Nullable var compromised: String?
        @Nullable var destroyAfter: String?
        @Nullable var destroyed: String?
        @Nullable var expires: String?
        /// Nil unless a merge has given the version another number.
        let madeAs: UInt32?
    }

    /// The limits at which the key rotates by itself.
    package struct RotationRow: Encodable, Sendable {
        let ageSeconds: Int64
        let uses: UInt64
        let bytes: UInt64

        init(_ bounds: Claviger_V1_Key.Rotation) {
            ageSeconds = bounds.ageMilliseconds / 1000
            uses = bounds.uses
            bytes = bounds.bytes
        }

        var hasBound: Bool { ageSeconds > 0 || uses > 0 || bytes > 0 }

        var text: String {
            let age =
                ageSeconds.isMultiple(of: 86_400) ? (ageSeconds / 86_400).counted("day") : ageSeconds.counted("second")
            let limits = [(ageSeconds > 0, age), (uses > 0, uses.counted("use")), (bytes > 0, bytes.counted("byte"))]
                .filter(\.0)
            return limits.isEmpty ? "never" : "after " + limits.map(\.1).joined(separator: " or ")
        }
    }

    /// Where the copy of a partner's key comes from.
    package struct OriginRow: Encodable {
        let partner: String
        let source: String
        let actions: [String]
        @Nullable var leaseEnds: String?

        init(_ origin: Claviger_V1_Key.Origin) {
            partner = origin.partner
            source = origin.source
            actions = origin.actions
            leaseEnds = Timestamp.text(origin.leaseEnd)
        }

        var text: String {
            """
            copy of     \(source), from partner \(partner)
            actions     \(actions.publishedText())
            lease ends  \(leaseEnds ?? "-")
            """
        }
    }

    package let name: String
    package let id: String
    package let state: String
    package let enabled: Bool
    package let generation: UInt64
    package let primaryVersion: UInt32
    package let algorithm: String
    package let purpose: String
    package let exportable: Bool
    package let imported: Bool
    package let releasable: Bool
    package let floor: UInt32
    @Nullable package var rotation: RotationRow?
    @Nullable package var created: String?
    package let tags: [String: String]
    package let versions: [VersionRow]
    package var arn: String?
    package var description: String?
    package var clusters: [ClusterRecordRow]?
    /// Nil unless the key ever allowed caching, and the answer says so.
    package var caching: KeyCachingRow?
    package var objectId: String?
    /// Nil unless the key is a pair whose PKCS #11 label is not its name.
    package var objectLabel: String?
    package var certificates: [KeyCertificateRow]?
    package let origin: OriginRow?
    /// Nil unless the pending version waits for a partner.
    package let awaitsPartners: Bool?
    let kmipId: String?
    var kmipObjects: [ObjectRow]?
    /// Nil where the answer does not say who has fetched the key.
    var releases: [ReleaseRow]?
    var releasesWithheld: Bool?
    /// What may go on serving of what the key's state rules out. Nil if there is nothing, or if nobody has asked.
    var mayStillServe: [RemainderRow]?
    /// What is in force for a key without a rotation of its own. Nil where the answer does not say so.
    var inheritedRotation: RotationRow?

    package init(_ key: Claviger_V1_Key) {
        name = key.name
        id = Hexadecimal.encode(Array(key.id))
        state = Self.text(key.state)
        enabled = key.enabled
        generation = key.generation
        primaryVersion = key.primaryVersion
        algorithm = key.algorithm
        purpose = key.purpose
        exportable = key.exportable
        imported = key.imported
        releasable = key.releasable
        kmipId = key.kmipID.unlessEmpty
        origin = key.hasOrigin ? OriginRow(key.origin) : nil
        awaitsPartners = key.awaitsPartners ? true : nil
        floor = max(key.floor, 1)
        rotation = key.hasRotation ? RotationRow(key.rotation) : nil
        created = Timestamp.text(key.created)
        tags = key.tags
        versions = key.versions.map {
            VersionRow(
                version: $0.number, state: Self.text($0.state), created: Timestamp.text($0.created),
                activated: Timestamp.text($0.activated), deactivated: Timestamp.text($0.deactivated),
                compromised: Timestamp.text($0.compromised), destroyAfter: Timestamp.text($0.destroyAfter),
                destroyed: Timestamp.text($0.destroyed), expires: Timestamp.text($0.expires),
                madeAs: $0.madeAs == 0 ? nil : $0.madeAs)
        }
    }

    /// With the description, the ARN and the clusters that need the key, where the answer has them.
    package init(_ answer: Claviger_V1_KeyResponse, remainders: [RemainderRow] = []) {
        self.init(answer.key)
        mayStillServe = remainders.isEmpty ? nil : remainders
        arn = answer.arn.unlessEmpty
        description = answer.keyDescription.unlessEmpty
        clusters = answer.clusterRecords.isEmpty ? nil : answer.clusterRecords.map(ClusterRecordRow.init)
        caching = answer.hasCaching ? KeyCachingRow(answer.caching) : nil
        objectId = Hexadecimal.encode(answer.objectID).unlessEmpty
        objectLabel = String(decoding: answer.objectLabel, as: UTF8.self).unlessEmpty
        certificates = answer.certificates.isEmpty ? nil : answer.certificates.map(KeyCertificateRow.init)
        kmipObjects = answer.kmipObjects.isEmpty ? nil : answer.kmipObjects.map(ObjectRow.init)
        if answer.hasInheritedRotation { inheritedRotation = RotationRow(answer.inheritedRotation) }
        if answer.releasesWithheld { releasesWithheld = true }
        // Only a description has an ARN, and only it says who has fetched the key.
        if releasable, arn != nil, !answer.releasesWithheld { releases = answer.releases.map(ReleaseRow.init) }
    }

    private static func text(_ state: Claviger_V1_KeyState) -> String {
        KeyStatus(rawValue: state.rawValue)?.text ?? "unknown"
    }

    private var tagText: String {
        tags.sorted { $0.key < $1.key }.map { PairText.text($0.key, $0.value) }.joined(separator: ",")
    }

    package static let columns: [Column<KeyRow>] = [
        Column("key") { $0.name }, Column("state") { $0.state }, Column("enabled") { $0.enabled ? "yes" : "no" },
        Column("version") { "\($0.primaryVersion)" }, Column("generation") { "\($0.generation)" },
        Column("algorithm") { $0.algorithm }, Column("created") { $0.created ?? "-" }, Column("tags") { $0.tagText },
    ]

    private static let versionColumns: [Column<VersionRow>] = [
        Column("version") { "\($0.version)" }, Column("state") { $0.state },
        Column("created") { $0.created ?? "-" }, Column("activated") { $0.activated ?? "-" },
        Column("deactivated") { $0.deactivated ?? "-" }, Column("compromised") { $0.compromised ?? "-" },
        Column("destroyed after") { $0.destroyAfter ?? "-" }, Column("destroyed") { $0.destroyed ?? "-" },
        Column("expires") { $0.expires ?? "-" },
    ]

    /// The text for one key: its fields, then its versions.
    package var details: String {
        let lines: [String?] = [
            "key         \(name)", "id          \(id)", "state       \(state)", "enabled     \(enabled ? "yes" : "no")",
            "generation  \(generation)", "algorithm   \(algorithm)", "purpose     \(purpose)",
            "exportable  \(exportable ? "yes" : "no")", "imported    \(imported ? "yes" : "no")",
            kmipId.map { _ in "releasable  \(releasable ? "yes" : "no")" }, kmipId.map { "kmip id     \($0)" },
            origin?.text, "floor       \(floor)", "rotation    \(rotationText)",
            caching.map { "caching     \($0.policyText)" }, "created     \(created ?? "-")",
            "tags        \(tags.isEmpty ? "-" : tagText)", arn.map { "arn         \($0)" },
            objectId.map { "object id   \($0)" }, objectLabel.map { "label       \(TerminalText.line($0))" },
            description.map { "description \(TerminalText.line($0))" }, "",
            versionTable,
            certificates.map { "\n" + Output.table(KeyCertificateRow.columns, of: $0) },
        ]
        var sections = (kmipObjects ?? []).map(\.text) + (releaseText.map { [$0] } ?? [])
        if let sealing = caching?.sealing, !sealing.isEmpty {
            sections.append(sealing.map(\.text).joined(separator: "\n"))
        }
        return ([lines.compactMap(\.self).joined(separator: "\n")] + sections).joined(separator: "\n\n")
    }

    private var versionTable: String {
        let merged = Column<VersionRow>("made as") { $0.madeAs.map { "\($0)" } ?? "-" }
        let hasMerged = versions.contains { $0.madeAs != nil }
        return Output.table(Self.versionColumns + (hasMerged ? [merged] : []), of: versions)
    }

    private var rotationText: String {
        guard origin == nil else { return "by its owner" }
        if let rotation { return rotation.text }
        if let inherited = inheritedRotation {
            return inherited.text + (inherited.hasBound ? ", by the tenant's default" : "")
        }
        return algorithm == "aes-256" && !imported ? "never, unless the tenant has a default" : "never"
    }

    private var releaseText: String? {
        guard releasesWithheld == nil else { return "who has fetched the key is shown only with the right getKeyUsage" }
        return releases.map { $0.isEmpty ? "no release is on record" : ReleaseRow.table($0) }
    }
}
