package import Administration
import Bytes
import ClientAPI
package import KubernetesStorage

/// The result of `claviger kubernetes inspect`.
package struct InspectionReport: Encodable {
    /// The objects of one resource that are protected in the same way.
    package struct Row: Encodable {
        package let resource: String
        package let provider: Protection.Provider
        @Nullable package var providerName: String?
        @Nullable package var placement: String?
        @Nullable package var keyID: String?
        @Nullable package var key: String?
        @Nullable package var version: UInt32?
        package let objects: Int
        /// Whether the resource is meant to be encrypted, or may be.
        package let relevant: Bool
        /// The first objects that Claviger does not encrypt, if the resource is relevant.
        package let names: [String]
        /// If the key is a partner's: the names of this federation's copies.
        var copies: [String] = []
    }

    package let sources: [InspectedSource]
    package let prefix: String
    package let objects: Int
    package private(set) var counts: [Row]
    package private(set) var notes: [String] = []
    /// Which objects the keys may be unable to decrypt.
    package private(set) var warnings: [String] = []
    /// Why the cluster may need versions that the counts do not show.
    @Nullable package private(set) var gap: String?
    package let complete: Bool
    package private(set) var record: ClusterRecordReport?

    /// Throws if the inventory has neither namespaces nor an encrypted object, as after a wrong prefix.
    ///
    /// - Parameter expected: resources that should be encrypted, even if none of their objects is.
    package init(of inventory: Inventory, from sources: [InspectedSource], expecting expected: [String]) throws {
        guard inventory.hasNamespaces || inventory.groups.contains(where: \.protection.isEncrypted) else {
            throw CommandFailure(Self.lackOfNamespaces(below: inventory.prefix))
        }
        let groups = inventory.groups
        let found = Set(groups.map(\.resource))
        let named = found.filter { resource in expected.contains { StoragePrefix.name($0, means: resource) } }
        let relevant = named.union(groups.filter { $0.protection.provider != .identity }.map(\.resource) + ["secrets"])
        self.sources = sources
        prefix = inventory.prefix.description
        objects = inventory.objectCount
        counts = groups.map { Row($0, isRelevant: relevant.contains($0.resource)) }
        let unparsable = groups.filter { $0.protection.provider == .unparsable }.reduce(0) { $0 + $1.count }
        complete = inventory.hasNamespaces && unparsable == 0
        if !inventory.hasNamespaces {
            gap = Self.lackOfNamespaces(below: inventory.prefix)
        } else if unparsable > 0 {
            gap =
                "\(unparsable.counted("value")) cannot be parsed, and may need any version; restore or delete the "
                + "keys in etcd"
        }
        if !found.contains("secrets") {
            notes.append("No secrets were found. If another etcd cluster stores them, add it.")
        }
        for name in Set(expected).subtracting(["secrets"]).sorted()
        where !found.contains(where: { StoragePrefix.name(name, means: $0) }) {
            notes.append(
                "No \(name) were found. Compare the name with those of --all. If another etcd cluster stores them, "
                    + "add it.")
        }
        for (resource, count) in inventory.earlierPlaintexts.sorted(by: { $0.key < $1.key })
        where relevant.contains(resource) {
            notes.append("The file also contains \(count.counted("earlier revision")) of \(resource) in plaintext.")
        }
        for source in sources where source.lacksChecksum {
            notes.append(
                "\(source.name) has no checksum. If it is a member's db file, it may lack the member's last writes.")
        }
    }

    private static func lackOfNamespaces(below prefix: StoragePrefix) -> String {
        "there are no namespaces below \(prefix), so this is not a whole cluster; check that --prefix is the API "
            + "server's --etcd-prefix, and add the etcd cluster of its --etcd-servers"
    }

    /// Stores the counts if the inspection is complete.
    package mutating func store(by recorder: ClusterRecorder, origin: InventoryOrigin) async throws {
        guard complete else { return }
        record = try await recorder.finish(recordedCounts, of: origin)
    }

    /// Nothing in an object tells which of several copies the cluster uses, so it counts for each.
    private var recordedCounts: [ClusterRecorder.Count] {
        counts.flatMap { row -> [ClusterRecorder.Count] in
            guard let header = row.header else { return [] }
            let holding = row.copies.isEmpty ? [header.placement] : row.copies.map(Self.placement(ofKey:))
            return holding.map {
                ClusterRecorder.Count(
                    resource: row.resource, placement: $0, keyID: header.keyID, version: header.version,
                    objects: UInt64(row.objects))
            }
        }
    }

    private static func placement(ofKey name: String) -> String { CiphertextRoute.placement(ofKey: name) ?? "" }

    /// Looks the keys up by their IDs, names them, and compares their versions with those that the objects were written
    /// with. The counts hold without that, so a failure is only noted.
    package mutating func lookUpKeys(
        of inventory: Inventory, in federation: some FederationConnector, within time: Duration
    ) async {
        let placements = Set(counts.compactMap(\.placement)).sorted()
        guard !placements.isEmpty else { return }
        let deadline = ContinuousClock.now + time
        var cause = "the federation does not list them for this identity"
        do {
            try await federation.use { client in
                let described = try await client.describeFederation()
                let check = VersionCheck(found: inventory.pluginKeyIDs, clusterID: described.clusterID)
                for placement in placements {
                    do {
                        try await lookUpKeys(of: placement, for: check, by: client, until: deadline)
                    } catch {
                        cause = "\(error)"
                    }
                }
                guard counts.contains(where: \.lacksName) else { return }
                takeNames(from: await KeyCopy.all(in: described.placements.map(\.name), by: client))
            }
        } catch {
            cause = "\(error)"
        }
        if counts.contains(where: \.lacksName) { notes.append("Keys without a name are shown by their IDs: \(cause)") }
    }

    private mutating func lookUpKeys(
        of placement: String, for check: VersionCheck, by client: FailoverClient,
        until deadline: ContinuousClock.Instant
    ) async throws {
        var next: String? = ""
        while let token = next {
            guard ContinuousClock.now < deadline else { throw CommandFailure("listing the keys outlasted --timeout") }
            let page = try await client.listKeys(prefix: "\(placement)/", pageSize: 1000, pageToken: token)
            next = take(page, of: placement, for: check)
        }
    }

    /// Returns the token of the next page, or nil if none is needed. Inlined into an async function, this crashes the
    /// optimizer (Swift 6.3).
    @inline(never)
    private mutating func take(_ page: Claviger_V1_ListKeysResponse, of placement: String, for check: VersionCheck)
        -> String?
    {
        // The owner's plugins have made other `key_id`s for the versions of a copy.
        let own = page.keys.filter { !$0.hasOrigin }
        takeNames(from: own, of: placement)
        warnings += check.warnings(about: own, of: placement)
        let lacksNames = counts.contains { $0.placement == placement && $0.lacksName }
        return lacksNames && !page.nextPageToken.isEmpty ? page.nextPageToken : nil
    }

    private mutating func takeNames(from keys: [Claviger_V1_Key], of placement: String) {
        let names = Dictionary(keys.map { (Hexadecimal.encode($0.id), $0.name) }) { first, _ in first }
        for index in counts.indices where counts[index].placement == placement && counts[index].lacksName {
            counts[index].key = counts[index].keyID.flatMap { names[$0] }
        }
    }

    @inline(never)
    private mutating func takeNames(from copies: [KeyCopy]) {
        for index in counts.indices where counts[index].lacksName {
            guard let header = counts[index].header else { continue }
            let matches = copies.filter { $0.isKey(header.keyID, of: header.placement) }
            counts[index].key = matches.first?.name
            counts[index].copies = matches.map(\.name)
            notes += matches.map(\.summary).filter { !notes.contains($0) }
            let missing = matches.compactMap { $0.warning(aboutObjectsUnder: header.version) }
            warnings += missing.filter { !warnings.contains($0) }
        }
    }
}

extension InspectionReport.Row {
    fileprivate init(_ group: Inventory.Group, isRelevant: Bool) {
        let protection = group.protection
        self.init(
            resource: group.resource, provider: protection.provider, providerName: protection.name,
            placement: protection.key?.placement, keyID: protection.key.map { Hexadecimal.encode($0.keyID) }, key: nil,
            version: protection.key?.version, objects: group.count, relevant: isRelevant,
            names: isRelevant && protection.provider != .claviger ? group.names : [])
    }

    /// What the ciphertexts say of their key. Nil for objects that Claviger does not encrypt.
    fileprivate var header: (placement: String, keyID: [UInt8], version: UInt32)? {
        guard let placement, let keyID = keyID.flatMap(Hexadecimal.decode), let version else { return nil }
        return (placement, keyID, version)
    }

    fileprivate var lacksName: Bool { keyID != nil && key == nil }
}
