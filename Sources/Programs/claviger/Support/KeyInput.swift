import Files
import Identity
import KeyCrypto
import KeyFormats

/// Keys, and what other commands have printed, from a file or from standard input.
extension Input {
    static func keyFile(_ path: String? = nil) throws -> KeyFile {
        KeyFile(try read(path, limit: KeyFile.limit, advice: ", so it is not a key"), path: path)
    }

    /// The public key in a file. `keygen` writes it beside the private key, so an error about a private key names it.
    static func publicKey(at path: String) throws -> PublicKeyInfo {
        let bytes = try read(path, limit: KeyFile.limit, advice: ", so it is not a key")
        do {
            return try KeyFile(bytes, path: path).publicKey()
        } catch {
            let isPrivate = PEMBlock.all(in: bytes).contains { $0.label.hasSuffix(KeyLabel.privateKey.rawValue) }
            guard isPrivate, TextFile.exists("\(path).pub") else { throw error }
            throw LocatedError(path, "this is a private key: specify the public key instead, such as \(path).pub")
        }
    }
}

extension ApproverKey {
    init(path: String) throws {
        let read = try Input.keyFile(path).privateKey()
        try Self.check(read.type, path: path)
        guard let material = try? read.type.validated(read.material), let key = ApproverKey(der: material.revealed())
        else { throw LocatedError(path, "the numbers in this private key are inconsistent") }
        self = key
    }

    /// The uncompressed point of the public key in a file.
    static func publicKey(path: String) throws -> [UInt8] {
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
