import ArgumentParser
import ClientAPI
import FoundationEssentials
import KeyCrypto
import SwiftASN1

/// The subcommands of `claviger key` that bring material in or out.
extension KeyCommand {
    struct Public: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Prints the public half of a key in PEM.")

        private struct Row: Encodable {
            let pem: String
            let version: UInt32
            let algorithm: String
            let purpose: String
        }

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions

        func run() async throws {
            let answer = try await key.federation.use { try await $0.publicKey(use.reference(key.name)) }
            let pem = PEMDocument(type: Input.KeyLabel.publicKey.rawValue, derBytes: Array(answer.publicKey)).pemString
            let row = Row(pem: pem, version: answer.keyVersion, algorithm: answer.algorithm, purpose: answer.purpose)
            try key.federation.output.item(row, text: pem)
        }
    }

    struct Import: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Makes a key of the wrapped material on standard input, or of --material.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var kind: KeyKindOptions
        @OptionGroup var tags: TagOptions

        @Option(help: ArgumentHelp("A key of the same placement whose purpose is import.", valueName: "name"))
        var wrappingKey: String

        @Option(
            help: ArgumentHelp(
                "Raw bytes for AES and HMAC, else a private key in PEM or DER. It is wrapped on this machine.",
                valueName: "file"))
        var material: String?

        @Option(
            help: ArgumentHelp("The material's end, as 2031-05-01 or 2031-05-01T12:00:00Z.", valueName: "date"))
        var expires: DateArgument?

        func run() async throws {
            let request = Claviger_V1_CreateKeyRequest(
                key.name, algorithm: kind.algorithm, purpose: kind.purpose ?? "", exportable: kind.exportable,
                tags: try tags.dictionary())
            let isRaw = material == nil || ["aes", "hmac"].contains { kind.algorithm.lowercased().hasPrefix($0) }
            var bytes = try isRaw ? Input.read(material) : Input.key(.privateKey, material)
            let end = expires.map { Date(timeIntervalSince1970: Double($0.milliseconds) / 1000) }
            try await key.show { client in
                var wrapping = Claviger_V1_KeyReference(wrappingKey)
                if material != nil {
                    let secret = SharedSecret(try SecretBytes(wiping: &bytes))
                    let answer = try await client.publicKey(wrapping)
                    // Callers can decrypt what is wrapped to any other key.
                    guard answer.purpose == "import" else {
                        throw CommandFailure("the purpose of \(wrappingKey) is \(answer.purpose), not import")
                    }
                    wrapping.version = answer.keyVersion
                    bytes = try KeyTransport.wrap(secret, to: KeyType.publicKey(parsing: Array(answer.publicKey)))
                }
                return try await client.importKey(
                    request, wrapped: bytes, wrappingKey: wrapping, expires: end,
                    timeout: key.federation.limit(making: kind.algorithm)
                ).key
            }
        }
    }

    struct Export: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Writes an exportable key's material, wrapped to a public key.",
            discussion: "The first call asks for an approval. Repeat it when the approvers have signed.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions

        @Option(
            help: ArgumentHelp("The recipient's public key in PEM or DER: RSA, ML-KEM or X-Wing.", valueName: "file"))
        var to: String

        func run() async throws {
            let recipient = try Input.key(.publicKey, to)
            try await key.federation.emit { try await $0.exportKey(use.reference(key.name), to: recipient) }
        }
    }
}
