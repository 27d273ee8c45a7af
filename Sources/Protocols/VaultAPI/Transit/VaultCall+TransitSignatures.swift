import Bytes
import HTTPFormats
import KeyCrypto
import KeyModel
import KeyOperations
import StrictJSON
import TransitOperations

/// The routes `sign`, `verify`, `hmac`, `hash` and `random`.
extension VaultCall {
    func sign() async throws -> VaultReply {
        let items = try TransitItems(of: parameters)
        let options = try signatureOptions()
        let results = try await transit.sign(
            items.read(Self.inputToSign(of:)), options: options, version: parameters.version("key_version") ?? 0,
            with: transitKeyName(), in: context)
        return try items.reply(results) { signature in
            let text = VersionedText.text(of: signature, alphabet: options.isRaw ? .url : .standard)
            return ["signature": .string(text), "key_version": .integer(signature.version)]
        }
    }

    func verify() async throws -> VaultReply {
        let items = try TransitItems(of: parameters)
        let has = { (field: String) in items.all.contains { $0[field] != nil && !$0.isBlank(field) } }
        guard has("signature") != has("hmac") else {
            throw VaultError.invalid("give either a 'signature' or an 'hmac' to verify, and the same in all items")
        }
        let results: TransitBatch<Bool>
        if has("hmac") {
            let messages = Self.messages(in: items, field: "hmac", alphabet: .standard)
            results = try await transit.verify(
                hmacs: messages, hash: hashAlgorithm(), with: transitKeyName(), in: context)
        } else {
            let options = try signatureOptions()
            let messages = Self.messages(in: items, field: "signature", alphabet: options.isRaw ? .url : .standard)
            results = try await transit.verify(
                signatures: messages, options: options, with: transitKeyName(), in: context)
        }
        return try items.reply(results) { ["valid": .bool($0)] }
    }

    func hmac() async throws -> VaultReply {
        let items = try TransitItems(of: parameters)
        try parameters.refuseBlank("algorithm")
        let results = try await transit.hmac(
            items.read(Self.input(of:)), hash: hashAlgorithm(preferring: "algorithm"),
            version: parameters.version("key_version") ?? 0,
            with: transitKeyName(), in: context)
        return try items.reply(results) { ["hmac": .string(VersionedText.text(of: $0))] }
    }

    func hash() async throws -> VaultReply {
        let caller = try caller()
        try parameters.refuseBlank("algorithm")
        let isHex = try isHexadecimal(byDefault: true)
        let sum = try await transit.digest(
            of: Self.input(of: parameters), hash: hashAlgorithm(preferring: "algorithm"), tenant: caller.tenant,
            placement: caller.placement,
            in: context)
        return .data(JSON(["sum": .string(isHex ? Hexadecimal.encode(sum) : sum.base64)]))
    }

    /// The path may name a source and a number of bytes. All sources are the node's generator.
    func random() async throws -> VaultReply {
        var options = self[capture: "options"].split(separator: "/")[...]
        if let source = options.first, ["platform", "seal", "all"].contains(source) { options.removeFirst() }
        if options.isEmpty { try parameters.refuseBlank("bytes") }
        let length = try options.isEmpty ? parameters.integer("bytes") ?? 32 : Int(options.joined(separator: "/"))
        guard let length else { throw VaultError.invalid("the path must end in a source or a number of bytes") }
        let isHex = try isHexadecimal(byDefault: false)
        let bytes = try await services.keys.crypto.generateRandom(
            length: length, scope: caller().namespace, in: context
        )
        .bytes
        return .data(JSON(["random_bytes": .string(isHex ? Hexadecimal.encode(bytes) : bytes.base64)]))
    }

    // MARK: Fields

    private static func input(of item: VaultParameters) throws(VaultError) -> [UInt8] {
        guard let bytes = try item.bytes("input") else { throw .invalid("missing input") }
        _ = try item.version("key_version")
        return bytes
    }

    /// No signing key is derived, so a `context` has no effect once it is well-formed.
    private static func inputToSign(of item: VaultParameters) throws(VaultError) -> [UInt8] {
        try VaultFields.signature.check(item)
        _ = try item.bytes("context")
        return try input(of: item)
    }

    private static func messages(in items: TransitItems, field: String, alphabet: VersionedText.Alphabet)
        -> TransitBatch<SignedMessage>
    {
        items.read { item throws(VaultError) in
            let proof = try VersionedText.parse(item.requiredText(field), as: field, alphabet: alphabet)
            try VaultFields.signature.check(item)
            return SignedMessage(field == "hmac" ? try input(of: item) : try inputToSign(of: item), proof: proof)
        }
    }

    /// The path comes first, then the field that Vault reads at this route, and then the other one.
    private func hashAlgorithm(preferring field: String = "hash_algorithm") throws(VaultError) -> DigestAlgorithm {
        let names = [
            self[capture: "algorithm"], try parameters.text(field), try parameters.text("hash_algorithm"),
            try parameters.text("algorithm"),
        ]
        guard let name = names.compactMap(\.self).first(where: { !$0.isEmpty }) else { return .sha256 }
        guard let algorithm = DigestAlgorithm(rawValue: name) else {
            let known = DigestAlgorithm.allCases.map(\.rawValue).joined(separator: ", ")
            throw .invalid("unsupported algorithm; the hash algorithms are \(known)")
        }
        return algorithm
    }

    private func signatureOptions() throws(VaultError) -> SignatureOptions {
        try parameters.refuseBlank("marshaling_algorithm", "salt_length")
        var options = SignatureOptions()
        options.hash = try hashAlgorithm()
        options.isPrehashed = try parameters.bool("prehashed") ?? false
        switch try parameters.text("signature_algorithm") ?? "" {
        case "", "pss": options.padding = .pss
        case "pkcs1v15": options.padding = .pkcs1
        default: options.padding = nil
        }
        switch try parameters.text("marshaling_algorithm") ?? "" {
        case "", "asn1": options.isRaw = false
        case "jws": options.isRaw = true
        default: throw .invalid("invalid marshaling type: marshaling_algorithm must be asn1 or jws")
        }
        // Go's library writes the two words as 0 and -1.
        switch try parameters.text("salt_length")?.lowercased() ?? "" {
        case "", "auto", "0": options.saltLength = .automatic
        case "hash", "-1": options.saltLength = .ofHash
        case let word:
            guard let count = UInt16(word) else {
                throw .invalid("salt_length must be auto, hash or a number of bytes")
            }
            options.saltLength = .bytes(Int(count))
        }
        return options
    }

    private func isHexadecimal(byDefault: Bool) throws(VaultError) -> Bool {
        try parameters.refuseBlank("format")
        switch try parameters.text("format") ?? "" {
        case "": return byDefault
        case "hex": return true
        case "base64": return false
        default: throw .invalid("unsupported encoding format: it must be hex or base64")
        }
    }
}
