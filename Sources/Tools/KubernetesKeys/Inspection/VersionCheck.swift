import ClientAPI
import KubernetesStorage

/// Finds objects whose version a restore has lost.
///
/// A restored key gives the numbers of its lost versions to new material, so the number in a ciphertext proves nothing.
/// The `key_id` beside it also covers the time of the version's activation.
struct VersionCheck {
    /// The `key_id`s that the objects of each version have.
    let found: [Protection.KeyVersion: Set<String>]
    let clusterID: String

    // Such code crashes the optimizer if it is inlined into an async function (Swift 6.3).
    @inline(never)
    func warnings(about keys: [Claviger_V1_Key], of placement: String) -> [String] {
        // A node that has not joined the federation yet does not know its ID.
        guard !clusterID.isEmpty else { return [] }
        let versions = Dictionary(grouping: found.filter { $0.key.placement == placement }, by: \.key.keyID)
        return keys.flatMap { key -> [String] in
            guard let written = versions[Array(key.id)] else { return [] }
            let own = key.pluginKeyIDs(inFederation: clusterID)
            let lost = written.filter { version, keyIDs in
                !keyIDs.isSubset(of: own.filter { key.originalNumber(of: $0.key) == version.version }.values)
            }
            return lost.map(\.key.version).sorted().map { Self.warning(about: $0, of: key) }
        }
    }

    /// A version that was pending in the backup gets another `key_id` for the same material, hence the doubt.
    private static func warning(about version: UInt32, of key: Claviger_V1_Key) -> String {
        let cause =
            key.versions.contains { $0.originalNumber == version }
            ? "have another key_id than that version, so a restore has probably lost theirs"
            : "need a version that the key does not have"
        return "objects under version \(version) of \(key.name) \(cause). Restart no API server before `claviger "
            + "kubernetes rewrite` has finished, and take a new snapshot afterwards"
    }
}
