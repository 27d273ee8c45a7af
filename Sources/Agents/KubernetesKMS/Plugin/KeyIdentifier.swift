import Bytes
import Crypto

/// The public name of a key version towards the API server: `clv1-` and 40 hexadecimal digits.
///
/// A hash of federation, key, version and activation: the same on every host and after every restart, never the same
/// for two versions (KMS v2, rules for `key_id`). An earlier name returns only when the federation itself has returned
/// to that version, as after a restore. The name then still stands for the same material.
package enum KeyIdentifier {
    /// The name of the version that `key` says is to be used.
    package static func make(_ key: UpstreamKey) -> String {
        var hash = SHA256()
        for part in [key.cluster, key.key] {
            hash.update(data: [UInt8](bigEndian: UInt64(part.count)))
            hash.update(data: part)
        }
        hash.update(data: [UInt8](bigEndian: UInt64(key.version)))
        hash.update(data: [UInt8](bigEndian: key.activatedAt))
        return "clv1-" + Hexadecimal.encode(hash.finalize().prefix(20))
    }
}
