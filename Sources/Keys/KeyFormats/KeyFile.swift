package import Files
package import KeyCrypto
import TextArmor

/// A file with one key, in any form that common tools write. A refusal names what the file has instead, and the command
/// that converts it.
package struct KeyFile {
    /// The largest file that is read, in bytes.
    package static let limit = 64 * 1024

    private let bytes: [UInt8]
    private let path: String?

    /// `path` names the file in refusals. It is nil for standard input.
    package init(_ bytes: [UInt8], path: String?) {
        self.bytes = bytes
        self.path = path
    }

    /// The file's private key. Certificates, parameters, public keys and text around it are passed over.
    package func privateKey() throws(LocatedError) -> PrivateKeyInfo {
        guard case .privateKey(let key) = try key(isPrivate: true) else { throw refusal(.otherHalf, isPrivate: true) }
        return key
    }

    /// The file's public key.
    package func publicKey() throws(LocatedError) -> PublicKeyInfo {
        guard case .publicKey(let key) = try key(isPrivate: false) else { throw refusal(.otherHalf, isPrivate: false) }
        return key
    }

    /// Nil unless the file is a JWK.
    package var webKeyLabels: WebKeyLabels? { WebKeyLabels(bytes) }

    /// Throws if the file is a key in some format, whose bytes as they are would be the wrong secret for AES or HMAC.
    package func checkIsPlainSecret() throws(LocatedError) {
        do throws(KeyFinding) {
            _ = try parse(isPrivate: true)
        } catch {
            if [.unknown, .damaged, .empty].contains(error) { return }
            if error == .symmetricJWK { throw refusal(error, isPrivate: true) }
        }
        throw LocatedError(
            path ?? "standard input",
            "this file belongs to a key pair, and is not an AES or HMAC secret: specify the pair's --algorithm, or use "
                + "its bytes as the secret with --material-encoding raw")
    }

    /// A private key that was wrapped elsewhere. Only DER is read, which needs no copies of the secret that stay.
    /// Nil if the material is no private key at all.
    package static func privateKey(wrapped material: SharedSecret) throws(LocatedError) -> PrivateKeyInfo? {
        var der = material.revealed()
        defer { der.wipe() }
        do throws(KeyFinding) {
            guard case .privateKey(let key) = try KeyInDER.read(der) else { return nil }
            return key
        } catch {
            if error == .unknown { return nil }
            throw LocatedError("the material", error.problem(path: "FILE", wantsPrivateKey: true))
        }
    }

    private func key(isPrivate: Bool) throws(LocatedError) -> ParsedKey {
        guard bytes.count <= Self.limit else {
            throw LocatedError(path ?? "standard input", "has more than \(Self.limit) bytes, so it is not a key")
        }
        do { return try parse(isPrivate: isPrivate) } catch { throw refusal(error, isPrivate: isPrivate) }
    }

    private func refusal(_ finding: KeyFinding, isPrivate: Bool) -> LocatedError {
        LocatedError(path ?? "standard input", finding.problem(path: path ?? "FILE", wantsPrivateKey: isPrivate))
    }

    private func parse(isPrivate: Bool) throws(KeyFinding) -> ParsedKey {
        do {
            return try KeyInDER.read(bytes)
        } catch {
            guard error == .unknown else { throw error }
        }
        if bytes.starts(with: [0xFE, 0xED, 0xFE, 0xED]) { throw .javaKeystore }
        let blocks = PEMText(repairing: bytes).blocks
        if !blocks.isEmpty { return try Self.key(among: blocks, isPrivate: isPrivate) }
        let text = String(decoding: PEMText.ascii(of: bytes).drop { $0 <= 0x20 }, as: UTF8.self)
        if text.isEmpty { throw bytes.count <= 4 ? .empty : .unknown }
        if text.hasPrefix("PuTTY-User-Key-File") { throw .putty }
        if text.hasPrefix("---- BEGIN SSH2 PUBLIC KEY") { throw .ssh2PublicKey }
        if let key = try KeyInJSON.read(text) { return key }
        if let key = try OpenSSHKey.publicKey(in: text) { return .publicKey(key) }
        // `data-key --pair` prints both halves, and `decrypt` the private one.
        let fields = isPrivate ? ["plaintext", "output"] : ["publicKey", "public-key"]
        guard let printed = PrintedBytes.decode(bytes, fields: fields) else {
            // A long length, an integer or a sequence follows the tag of every key in DER.
            let beginsAsKey =
                bytes.count > 2 && bytes[0] == 0x30 && (bytes[1] > 0x80 || [0x02, 0x30].contains(bytes[2]))
            throw beginsAsKey ? .damaged : .unknown
        }
        // A Secret of Kubernetes has a file in PEM as base64.
        let inner = PEMText(repairing: printed.bytes).blocks
        return inner.isEmpty ? try KeyInDER.read(printed.bytes) : try Self.key(among: inner, isPrivate: isPrivate)
    }

    private static func key(among blocks: [PEMBlock], isPrivate: Bool) throws(KeyFinding) -> ParsedKey {
        let privateKeys = blocks.filter { $0.label.hasSuffix("PRIVATE KEY") }
        let publicKeys = blocks.filter { $0.label.hasSuffix("PUBLIC KEY") }
        let wanted = isPrivate ? privateKeys : publicKeys
        guard let block = wanted.first else {
            if let other = privateKeys.first { throw other.label.hasPrefix("OPENSSH") ? .privateOpenSSH : .otherHalf }
            throw publicKeys.isEmpty ? finding(ofLabels: blocks.map(\.label)) : .otherHalf
        }
        guard wanted.count == 1 else { throw .several(wanted.count) }
        guard !block.isEncrypted else { throw .encrypted }
        guard let body = block.bytes else { throw .damagedPEM }
        if block.label.hasPrefix("OPENSSH") { return .privateKey(try OpenSSHKey.privateKey(body)) }
        do { return try KeyInDER.read(body) } catch { throw error == .unknown ? .damaged : error }
    }

    private static func finding(ofLabels labels: [String]) -> KeyFinding {
        if labels.contains(where: { $0.hasSuffix("CERTIFICATE") }) { return .certificate }
        if labels.contains(where: { $0.hasSuffix("CERTIFICATE REQUEST") }) { return .request }
        if labels.contains(where: { $0.hasPrefix("PGP ") }) { return .pgp }
        return labels.allSatisfy { $0.hasSuffix("PARAMETERS") } ? .parameters : .unknown
    }
}
