import Files
package import Identity
import KeyCrypto
import KeyFormats

extension ApproverKey {
    /// Reads a private key, and refuses any that is not on P-256.
    package init(path: String) throws {
        let read = try Input.keyFile(path).privateKey()
        try Self.check(read.type, path: path)
        guard let material = try? read.type.validated(read.material), let key = ApproverKey(der: material.revealed())
        else { throw LocatedError(path, "the numbers in this private key are inconsistent") }
        self = key
    }

    /// The uncompressed point of the public key in a file.
    package static func publicKey(path: String) throws -> [UInt8] {
        let read = try Input.publicKey(at: path)
        try check(read.type, path: path)
        guard let point = publicKey(point: read.key) else {
            throw LocatedError(path, "this public key is not a point on P-256")
        }
        return point
    }

    private static func check(_ type: KeyType, path: String) throws {
        guard type != .ellipticCurve(.p256) else { return }
        throw LocatedError(
            path,
            "this is a key of \(type.algorithmNames[0]), but an approver's key must use P-256: generate one with "
                + "`claviger approval keygen FILE`")
    }
}
