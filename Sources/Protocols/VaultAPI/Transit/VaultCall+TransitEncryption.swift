import HTTPFormats
import StrictJSON
import TransitOperations

/// The routes `encrypt`, `decrypt`, `rewrap` and `datakey`.
extension VaultCall {
    func encrypt() async throws -> VaultReply {
        let items = try TransitItems(of: parameters)
        let status = try TransitItems.FailureStatus.requested(in: parameters)
        let newKey = parameters.keyOfEncryption(isDerived: try items.haveContext())
        let shared = try parameters.version("key_version") ?? 0
        let plaintexts = items.read { item throws(VaultError) in
            guard let bytes = try item.bytes("plaintext") else { throw .invalid("missing plaintext to encrypt") }
            return TransitPlaintext(
                bytes, binding: try item.binding(), version: try item.version("key_version") ?? shared)
        }
        let results = try await transit.encrypt(
            plaintexts, with: transitKeyName(), in: mount(), newKey: newKey, context: context)
        return try items.reply(results, status: status, fields: Self.fields(ofCiphertext:))
    }

    func decrypt() async throws -> VaultReply {
        let items = try TransitItems(of: parameters)
        let status = try TransitItems.FailureStatus.requested(in: parameters)
        let results = try await transit.decrypt(ciphertexts(in: items), with: transitKeyName(), in: context)
        return try items.reply(results, status: status) { ["plaintext": .base64($0)] }
    }

    func rewrap() async throws -> VaultReply {
        let items = try TransitItems(of: parameters)
        let results = try await transit.rewrap(ciphertexts(in: items), with: transitKeyName(), in: context)
        return try items.reply(results, fields: Self.fields(ofCiphertext:))
    }

    func dataKey() async throws -> VaultReply {
        let withPlaintext = self[capture: "kind"] == "plaintext"
        guard withPlaintext || self[capture: "kind"] == "wrapped" else {
            throw VaultError.invalid("invalid path: a data key is 'plaintext' or 'wrapped'")
        }
        try parameters.refuseBlank("bits")
        let bits = try parameters.integer("bits") ?? 256
        guard [128, 256, 512].contains(bits) else {
            throw VaultError.invalid("invalid bit length: use 128, 256 or 512")
        }
        let (plaintext, ciphertext) = try await transit.dataKey(
            length: bits / 8, withPlaintext: withPlaintext, binding: parameters.binding(),
            version: parameters.version("key_version") ?? 0, with: transitKeyName(), in: context)
        return .data(
            JSON([
                "ciphertext": .string(VersionedText.text(of: ciphertext)), "key_version": .integer(ciphertext.version),
                "plaintext": withPlaintext ? .base64(plaintext) : nil,
            ]))
    }

    private func ciphertexts(in items: TransitItems) throws(VaultError) -> TransitBatch<TransitCiphertext> {
        _ = try items.haveContext()
        let shared = try parameters.version("key_version") ?? 0
        return items.read { item throws(VaultError) in
            guard let text = try item.text("ciphertext"), !text.isEmpty else {
                throw .invalid("missing ciphertext to decrypt")
            }
            return TransitCiphertext(
                try VersionedText.parse(text, as: "ciphertext"), binding: try item.binding(),
                newVersion: try item.version("key_version") ?? shared)
        }
    }

    private static func fields(ofCiphertext ciphertext: VersionedBytes) -> TransitItems.Fields {
        ["ciphertext": .string(VersionedText.text(of: ciphertext)), "key_version": .integer(ciphertext.version)]
    }
}
