import Administration
import ArgumentParser
import ClientAPI
import FoundationEssentials
import KeyJobs
import ProgramSupport
import StreamEncryption

extension CryptoCommands {
    struct Encrypt: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Encrypts standard input to standard output. Both are raw bytes.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions
        @OptionGroup var rsa: OAEPOptions
        @OptionGroup var destination: DestinationOptions

        @Flag(help: "Encrypts input of any size on this machine, under a new data key.")
        var stream = false

        @OptionGroup var binding: AssociatedDataOptions

        func validate() throws {
            if binding.isGiven, !stream {
                throw ValidationError("--associated-data requires --stream; bind other ciphertexts with --context")
            }
            if stream, rsa.oaep {
                throw ValidationError("--stream requires an aes-256 key, so it cannot be combined with --oaep")
            }
        }

        func run() async throws {
            let reference = try use.reference(key.name)
            let output = try destination.open()
            if stream { return try await encryptStream(key: reference, to: output) }
            let plaintext = try rsa.oaep ? Input.oaepPlaintext() : Input.plaintext()
            let ciphertext = try await key.federation.use {
                if rsa.oaep {
                    return try await $0.oaep(.asymmetricEncrypt, plaintext, key: reference, hash: rsa.hash).output
                }
                return try await $0.encrypt(
                    key: key.name, plaintext: plaintext, version: reference.version, context: use.pairs()
                ).ciphertext
            }
            try output.deliver(ciphertext)
        }

        private func encryptStream(key reference: Claviger_V1_KeyReference, to output: Destination) async throws {
            try output.requireFitForStream()
            let dataKey = try await key.federation.use {
                try await $0.dataKey(reference, length: UInt32(StreamCipher.keySize))
            }
            let cipher = try StreamCipher(
                encryptingWith: dataKey.plaintext, wrappedDataKey: Array(dataKey.ciphertext),
                associatedData: binding.bytes())
            try output.deliverStream(by: cipher, activity: "encrypting")
        }
    }

    struct Decrypt: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Decrypts standard input to standard output. Both are raw bytes.",
            discussion: """
                The command detects the output of 'encrypt --stream' and of a cache automatically. --version is only \
                for --oaep, because other ciphertexts name their own version.
                """)

        @OptionGroup var federation: FederationOptions

        @Argument(
            help: ArgumentHelp(
                "The key. It is optional without --oaep, because the ciphertext names its key. A ciphertext of another "
                    + "key is refused. For a partner's ciphertext, name the copy of its key.")
        )
        var name: String?

        @OptionGroup var use: UseOptions
        @OptionGroup var rsa: OAEPOptions
        @OptionGroup var destination: DestinationOptions

        @Flag(help: "Refuses input that is not from 'encrypt --stream'.")
        var stream = false

        @OptionGroup var binding: AssociatedDataOptions

        func validate() throws {
            if rsa.oaep, name == nil { throw ValidationError("--oaep requires the key's name") }
            if rsa.oaep, binding.isGiven {
                throw ValidationError("--associated-data is for streams, so it cannot be combined with --oaep")
            }
            if !rsa.oaep, use.version != nil {
                throw ValidationError("--version requires --oaep, because other ciphertexts name their own version")
            }
            if stream, rsa.oaep {
                throw ValidationError("--stream requires an aes-256 key, so it cannot be combined with --oaep")
            }
        }

        func run() async throws {
            if name == "" {
                Console.complain("warning: the key's name is empty, so a ciphertext of any key is accepted")
            }
            let output = try destination.open()
            if rsa.oaep { return try output.deliver(await decrypt(Input.oaepCiphertext())) }
            switch try Input.ciphertextOrStream() {
            case .ciphertext(let ciphertext):
                if stream || binding.isGiven {
                    let option = stream ? "--stream" : "--associated-data"
                    throw ClientError(
                        .ciphertextRejected, "\(StreamError.notAStream); omit \(option) for other ciphertexts")
                }
                try output.deliver(await decrypt(ciphertext))
            case .stream(let header):
                try output.requireFitForStream()
                let dataKey = try await decrypt(header.wrappedDataKey)
                try output.deliverStream(by: cipher(for: header, dataKey: dataKey), activity: "decrypting")
            }
        }

        private func decrypt(_ ciphertext: [UInt8]) async throws -> Data {
            let key = try use.reference(name ?? "")
            return try await federation.use {
                if rsa.oaep {
                    return try await $0.oaep(.asymmetricDecrypt, ciphertext, key: key, hash: rsa.hash).output
                }
                return try await $0.plaintext(
                    of: ciphertext, key: name, context: use.pairs(), allowCompromised: use.allowCompromised)
            }
        }

        private func cipher(for header: StreamHeader, dataKey: Data) throws -> StreamCipher {
            let bound = try binding.bytes()
            do throws(StreamError) {
                return try StreamCipher(decrypting: header, dataKey: dataKey, associatedData: bound)
            } catch {
                throw ClientError(error)
            }
        }
    }
}
