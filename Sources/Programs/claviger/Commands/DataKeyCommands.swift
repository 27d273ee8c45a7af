import Administration
import ArgumentParser
import ClientAPI
import KeyFormats
import KeyJobs

/// The commands that make data keys and random bytes, and move ciphertexts.
extension CryptoCommands {
    struct Reencrypt: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Re-encrypts the ciphertext on standard input under a key. The plaintext stays in the node.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions

        @Option(
            help: ArgumentHelp(
                "The encryption context of the new ciphertext. The default is --context.", valueName: "k=v"))
        var newContext: [NamedValue] = []

        @Option(
            help: ArgumentHelp(
                "The key that the ciphertext must belong to. A ciphertext of another key is refused. For a partner's "
                    + "ciphertext, name the copy of its key.", valueName: "name"))
        var from: String?

        func run() async throws {
            var target = try use.reference(key.name)
            if !newContext.isEmpty { target.context = FailoverClient.entries(try NamedValue.dictionary(newContext)) }
            let ciphertext = try Input.ciphertextToReencrypt()
            try await key.federation.emit {
                try await $0.reEncrypt(ciphertext, context: use.pairs(), from: from ?? "", to: target)
            }
        }
    }

    struct DataKey: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract:
                "Prints a new data key and its ciphertext in base64. 'decrypt' recovers the key from the ciphertext.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions

        @Option(help: "The length of the key, from 1 to 1024 bytes. The default is 32.")
        var bytes: UInt32?

        @Option(
            help: ArgumentHelp("Generates a key pair of this algorithm, such as ecdsa-p256.", valueName: "algorithm"))
        var pair: String?

        @Flag(help: "Omits the plaintext key from the output.")
        var noPlaintext = false

        func validate() throws {
            if bytes != nil, pair != nil { throw ValidationError("--pair cannot be combined with --bytes") }
            if bytes == 0 { throw ValidationError("--bytes: 0 is not in the range 1 to 1024") }
        }

        func run() async throws {
            let reference = try use.reference(key.name)
            try await key.federation.showSecret {
                if let pair {
                    return try await $0.dataKeyPair(
                        reference, algorithm: pair, withPlaintext: !noPlaintext,
                        timeout: key.federation.limit(making: pair))
                }
                return try await $0.dataKey(reference, length: bytes ?? 0, withPlaintext: !noPlaintext)
            }
        }
    }

    struct Random: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Writes random bytes from a node of a placement.")

        @OptionGroup var federation: FederationOptions

        @Argument(
            help: "A placement, placement/tenant or placement/tenant/key. Policies are checked against this name.")
        var name: String

        @Option(help: "The number of bytes, from 1 to 65536.")
        var bytes: UInt32 = 32

        func run() async throws { try await federation.emit { try await $0.random(bytes, scope: name) } }
    }
}
