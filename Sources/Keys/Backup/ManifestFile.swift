import Bytes

/// The file of a backup's or a remnant's manifest: one line of JSON, its authentication code, and the SHA-256 of both.
enum ManifestFile {
    /// With the last line.
    static let sizeLimit = BackupManifest.sizeLimit + 65

    static func encode(_ manifest: some Encodable, under cipher: BackupCipher) throws(BackupError) -> [UInt8] {
        let body = try CanonicalJSON.encode(manifest)
        let signed = body + [0x0a] + Hexadecimal.encode(try cipher.code(of: body)).utf8 + [0x0a]
        guard signed.count < BackupManifest.sizeLimit else {
            throw BackupError("the placement is too large for one manifest")
        }
        return signed + BackupCipher.name(of: signed).utf8 + [0x0a]
    }

    /// The line of JSON. Without a cipher only the checksum is checked.
    static func body(of file: [UInt8], authenticatedBy cipher: BackupCipher?) throws(BackupError) -> [UInt8] {
        let lines = file.split(separator: 0x0a, omittingEmptySubsequences: false)
        guard file.count <= sizeLimit, lines.count == 4, lines[3].isEmpty,
            lines[2].elementsEqual(BackupCipher.name(of: Array(file[..<lines[2].startIndex])).utf8)
        else { throw BackupError("the manifest is damaged: its checksum does not hold") }
        let body = Array(lines[0])
        let code = Hexadecimal.decode(String(decoding: lines[1], as: UTF8.self)) ?? []
        if let cipher, try !cipher.isCode(code, of: body) {
            throw BackupError("the manifest was changed: the epoch key does not authenticate it")
        }
        return body
    }
}
