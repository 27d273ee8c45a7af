import Sovereignty

/// Which versions of one key a Kubernetes cluster, or a snapshot of its etcd, needs.
package struct KubernetesRecord: Hashable, Sendable {
    /// The longest name of a cluster, in bytes.
    package static let longestName = 63
    /// The most bytes of `origin`.
    package static let longestOrigin = 32

    /// How many objects of one resource are encrypted under one version.
    package struct Count: Hashable, Sendable {
        /// Such as `secrets`. It is empty for the resources that the record does not name.
        package var resource: String
        package var version: KeyVersionNumber
        package var objects: UInt64

        package init(resource: String, version: KeyVersionNumber, objects: UInt64) {
            self.resource = resource
            self.version = version
            self.objects = objects
        }
    }

    package let cluster: String
    /// Differs with each write, so that an inspection replaces only the record that it saw when it began.
    package var revision: UInt64
    /// When the inspection began, in milliseconds since 1970.
    package var inspectedAt: Int64
    /// A live cluster may write with this version and all later ones. Nil for a snapshot.
    package var neededFrom: KeyVersionNumber?
    package var counts: [Count]
    /// Tells the inspected cluster or snapshot from others, in a form that the client chooses. Empty if it is unknown.
    package var origin: [UInt8] = []

    package init(cluster: String, revision: UInt64, inspectedAt: Int64, neededFrom: KeyVersionNumber?, counts: [Count])
    {
        self.cluster = cluster
        self.revision = revision
        self.inspectedAt = inspectedAt
        self.neededFrom = neededFrom
        self.counts = counts
    }

    package var isLive: Bool { neededFrom != nil }

    /// Whether the cluster may have ciphertexts that name this number. For a merged version, that is `originalNumber`.
    package func needs(_ version: KeyVersionNumber) -> Bool {
        neededFrom.map { version >= $0 } ?? false || counts.contains { $0.version == version }
    }

    /// Whether this record keeps the version's scheduled destruction from happening.
    package func holds(_ version: KeyVersion) -> Bool {
        guard case .pendingDestruction = version.state else { return false }
        return needs(version.originalNumber) && version.destruction?.overriddenClusters.contains(cluster) != true
    }

    /// Throws unless a cluster can have this name.
    package static func check(name: String) throws(KMSError) {
        do { try validate(name: name) } catch { throw KMSError(error) }
    }

    static func validate(name: String) throws(Refusal) {
        guard name.utf8.count <= longestName, NameRules.isKeyPart(name) else {
            throw Refusal(.malformedClusterName, .count(longestName))
        }
    }
}
