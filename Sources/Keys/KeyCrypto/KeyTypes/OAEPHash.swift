/// The hashes of RSA-OAEP. SHA-1 is offered only here, because OAEP does not rely on resistance to collisions.
package enum OAEPHash: String, Hashable, Sendable, CaseIterable {
    case sha1, sha256, sha384, sha512

    /// Length of a digest in bytes.
    var size: Int {
        switch self {
        case .sha1: 20
        case .sha256: 32
        case .sha384: 48
        case .sha512: 64
        }
    }
}
