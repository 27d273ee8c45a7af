import Crypto
package import FoundationEssentials

/// Tells one cluster or snapshot from another, so that a record is not replaced by the counts of the wrong one.
///
/// Neither of its two parts suffices. Clusters whose members have the same addresses share the ID of etcd, and a
/// cluster that was restored from the snapshot of another shares its UID.
package struct InventoryOrigin: Sendable {
    private static let partSize = 8
    private static let uidSize = 36

    /// Of the main etcd cluster's ID, or of a snapshot's counts.
    private let storage: [UInt8]
    /// Of the UID of the namespace `kube-system`. Empty if namespaces are encrypted.
    private let cluster: [UInt8]

    init(storage: String, clusterUID: String?) {
        self.storage = Self.digest(of: storage)
        cluster = clusterUID.map(Self.digest) ?? []
    }

    /// What a record stores.
    package var encoded: Data { Data(storage + cluster) }

    /// Whether a stored origin is known to be another one. A part that either side lacks decides nothing.
    package func differs(from stored: Data) -> Bool { zip(encoded, stored).contains { $0 != $1 } }

    /// The UID of a namespace in plaintext. Protobuf, JSON and CBOR all have it as text, before any label.
    static func uid(ofNamespace value: Data) -> String? {
        guard Protection(of: value).provider == .identity else { return nil }
        let bytes = Array(value)
        return bytes.indices.lazy.map { String(decoding: bytes[$0...].prefix(uidSize), as: UTF8.self) }
            .first { UUID(uuidString: $0) != nil }
    }

    private static func digest(of text: String) -> [UInt8] {
        Array(SHA256.hash(data: Array(text.utf8)).prefix(partSize))
    }
}
