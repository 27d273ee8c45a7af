import Audit
import KeyCrypto
import KeyModel
import KeyReplication

extension KeyService {
    /// What an audit commit takes whatever its size, in nanoseconds.
    package var auditSyncTime: Int64 { audit.syncNanoseconds }

    /// The flow of the tenant that a key's name claims. The name is not checked.
    package func flow(ofKey name: String) -> Flow {
        var name = name
        var hasher = Hasher()
        name.withUTF8 { bytes in
            let end = bytes.lastIndex(of: UInt8(ascii: "/")) ?? bytes.count
            hasher.combine(bytes: UnsafeRawBufferPointer(start: bytes.baseAddress, count: end))
        }
        return .tenant(hasher.finalize())
    }

    /// The flow of the tenant whose key a ciphertext names; nil if that key is not here.
    package func flow(ofCiphertext ciphertext: UnsafeRawBufferPointer) -> Flow? {
        guard let header = try? CiphertextHeader(parsing: ciphertext), let id = KeyID(header.keyID),
            let placement = try? PlacementName(header.placement), let entry = placements[placement]?.view.key(id)
        else { return nil }
        return flow(ofKey: "\(placement.rawValue)/\(entry.key.tenant.rawValue)/")
    }
}
