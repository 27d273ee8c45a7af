import KeyModel
import KeyReplication

/// The key material of one placement in all its histories. It goes by material and dates, and never by the numbers
/// that versions have in some rows.
struct MaterialHistory {
    /// A version as its ciphertexts name it.
    struct Version: Hashable {
        let key: KeyID
        let madeAs: KeyVersionNumber
        let createdAt: Int64

        init(_ version: KeyVersion, of key: Key) {
            self.key = key.id
            madeAs = version.madeAs ?? version.number
            createdAt = version.createdAt
        }
    }

    /// What a merge must leave as it is.
    struct Standing {
        /// The policies, grants and resources that let somebody in.
        let rights: Set<String>
        let living: Set<SymbolicKey>

        init(_ view: KeyView) {
            let image = view.image()
            let policies = view.policies.policies.map { "policy \($0.name) \($0.version)" }
            let grants = image.keys.flatMap { key in view.grants(on: key.name).map { "grant \($0.id) on \(key.id)" } }
            let bindings = image.resources.filter(\.id.isOfBinding).map { "\($0.id.path) \($0.generation)" }
            rights = Set(policies + grants + bindings)
            living = Set(image.keys.flatMap(\.versions).compactMap(\.wrapped?.inner))
        }
    }

    /// By material: the versions that a disk or a backup has brought to the operators.
    private(set) var owed: [SymbolicKey: Version] = [:]
    /// The versions that were in a source when operators discarded it.
    var discarded: Set<Version> = []
    /// The keys whose disabling is in an audit export. Nobody enables them again.
    var disabled: Set<KeyID> = []
    /// The names whose revocation is in an audit export. Nobody lifts it.
    var revokedNames: Set<String> = []
    /// As of the last entry that was checked.
    var standing: Standing?

    mutating func owe(_ keys: [Key]) {
        for key in keys {
            for version in key.versions {
                if let material = version.wrapped?.inner { owed[material] = Version(version, of: key) }
            }
        }
    }
}
