import Administration
import ArgumentParser
import ClientAPI
import KeyFormats
import KeyJobs

/// The commands of key agreement and encapsulation.
extension CryptoCommands {
    struct Agree: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Writes the ECDH or X25519 secret that is shared with the public key on standard input.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions

        func run() async throws {
            let peer = try Input.keyFile().publicKey().der
            try await key.federation.emit { try await $0.call(.deriveSharedSecret, peer, key: use.reference(key.name)) }
        }
    }

    struct Encapsulate: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Prints a new shared secret and its ciphertext in base64.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions

        func run() async throws {
            try await key.federation.showSecret { try await $0.encapsulate(use.reference(key.name)) }
        }
    }

    struct Decapsulate: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Writes the shared secret of the ciphertext on standard input.",
            discussion: "The input can be raw bytes, base64, or the whole output of 'encapsulate', which also names "
                + "the version.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions

        func run() async throws {
            let ciphertext = try Input.encapsulation()
            var reference = try use.reference(key.name)
            reference.version = use.version ?? ciphertext.version ?? 0
            try await key.federation.emit { try await $0.call(.decapsulate, ciphertext.bytes, key: reference) }
        }
    }
}
