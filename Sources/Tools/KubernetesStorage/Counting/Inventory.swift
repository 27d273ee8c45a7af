package import FoundationEssentials

/// The objects of one Kubernetes cluster, counted by resource and protection. It keeps no value.
package struct Inventory: Sendable {
    /// The objects of one resource that are protected in the same way.
    package struct Group: Sendable {
        package let resource: String
        package let protection: Protection
        package fileprivate(set) var count = 0
        /// The first names in alphabetical order, as `namespace/name`.
        package fileprivate(set) var names: [String] = []
    }

    private struct GroupID: Hashable {
        let resource: String
        let protection: Protection
    }

    private static let maximumGroups = 100_000

    package let prefix: StoragePrefix
    package private(set) var objectCount = 0
    /// How many replaced or deleted values in plaintext a snapshot still contains, by resource.
    package private(set) var earlierPlaintexts: [String: Int] = [:]
    /// A version has one `key_id` of its own, and one for each merged version that was made as it.
    private static let maximumKeyIDs = 16
    /// The `key_id`s of the objects that name each version, up to `maximumKeyIDs`.
    package private(set) var pluginKeyIDs: [Protection.KeyVersion: Set<String>] = [:]
    /// The ID of the live etcd cluster that has the namespaces. Nil for snapshots.
    var mainEtcdID: UInt64?
    private var clusterUID: String?
    private let nameLimit: Int
    private var counted: [GroupID: Group] = [:]

    /// - Parameter nameLimit: how many names are kept for each group.
    package init(prefix: StoragePrefix, nameLimit: Int) {
        self.prefix = prefix
        self.nameLimit = nameLimit
    }

    /// Ordered by resource, provider, key and version.
    package var groups: [Group] {
        counted.values.sorted(by: Self.precedes).map { group in
            var group = group
            group.names = Array(group.names.sorted().prefix(nameLimit))
            return group
        }
    }

    /// Every cluster has namespaces. Without them, the prefix is wrong or the main etcd cluster was not read.
    package var hasNamespaces: Bool { counted.keys.contains { $0.resource == "namespaces" } }

    /// Which cluster or snapshot was counted. Snapshots with equal counts need the same versions, so they are alike.
    package var origin: InventoryOrigin {
        if let mainEtcdID { return InventoryOrigin(storage: "etcd \(mainEtcdID)", clusterUID: clusterUID) }
        let counts = groups.map { group in
            let key = group.protection.key.map { "\($0.placement) \($0.keyID) \($0.version)" }
            return "\(group.resource) \(group.count) \(key ?? "")"
        }
        return InventoryOrigin(storage: counts.joined(separator: "\n"), clusterUID: clusterUID)
    }

    /// Counts the present value of a key below the prefix.
    package mutating func add(key: Data, value: Data) throws(InspectionFailure) {
        let object = prefix.object(at: key)
        if object == ("namespaces", "kube-system") { clusterUID = InventoryOrigin.uid(ofNamespace: value) }
        var protection = Protection(of: value)
        if let keyID = protection.pluginKeyID.take(), let version = protection.key,
            pluginKeyIDs[version, default: []].count < Self.maximumKeyIDs
        {
            pluginKeyIDs[version, default: []].insert(keyID)
        }
        let id = GroupID(resource: object.resource, protection: protection)
        var group = counted.removeValue(forKey: id) ?? Group(resource: id.resource, protection: id.protection)
        group.count += 1
        group.names.append(object.name)
        if group.names.count > 2 * nameLimit { group.names = Array(group.names.sorted().prefix(nameLimit)) }
        counted[id] = group
        objectCount += 1
        guard counted.count <= Self.maximumGroups else {
            throw InspectionFailure(
                "\(prefix) has more than \(Self.maximumGroups) combinations of resource and provider; check that "
                    + "--prefix is the API server's --etcd-prefix")
        }
    }

    /// Takes note of a value that a later revision has replaced or deleted. No API server needs it in order to start.
    mutating func addEarlier(key: Data, value: Data) {
        guard Protection(of: value).provider == .identity else { return }
        earlierPlaintexts[prefix.object(at: key).resource, default: 0] += 1
    }

    /// The error for a source that has nothing below the prefix, which must not pass for a cluster that needs no key.
    func nothingFound(in source: String) -> InspectionFailure {
        InspectionFailure(
            "\(source) has no key below \(prefix); check that it belongs to the cluster, and that --prefix is the API "
                + "server's --etcd-prefix")
    }

    private static func precedes(_ a: Group, _ b: Group) -> Bool {
        let texts = [a, b].map {
            [
                $0.resource, $0.protection.provider.rawValue, $0.protection.name ?? "",
                $0.protection.key?.placement ?? "",
            ]
        }
        guard texts[0] == texts[1], let first = a.protection.key, let second = b.protection.key else {
            return texts[0].lexicographicallyPrecedes(texts[1])
        }
        guard first.keyID == second.keyID else { return first.keyID.lexicographicallyPrecedes(second.keyID) }
        return first.version < second.version
    }
}

/// One etcd cluster or snapshot that was counted.
package struct InspectedSource: Sendable, Encodable {
    /// The URL of the member that answered last, or the path of the file.
    package let name: String
    package let revision: Int64
    package let objects: Int
    /// Whether it is a file without the checksum of a snapshot, such as a member's `db`.
    package var lacksChecksum = false
}
