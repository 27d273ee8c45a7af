import ArgumentParser
import ClientAPI
import FoundationEssentials
import ProgramSupport

/// The commands that use a key, from standard input to standard output.
enum CryptoCommands {
    static let all: [any ParsableCommand.Type] = [
        Encrypt.self, Decrypt.self, Reencrypt.self, Sign.self, Verify.self, Mac.self, DataKey.self, Random.self,
        Agree.self, Encapsulate.self, Decapsulate.self,
    ]

    struct Encrypt: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Encrypts standard input to standard output, raw bytes both.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions
        @OptionGroup var rsa: OAEPOptions

        func run() async throws {
            let (reference, plaintext) = (try use.reference(key.name), try Input.read())
            let ciphertext = try await key.federation.use {
                if rsa.oaep {
                    return try await $0.oaep(.asymmetricEncrypt, plaintext, key: reference, hash: rsa.hash).output
                }
                return try await $0.encrypt(
                    key: key.name, plaintext: plaintext, version: reference.version, context: use.pairs()
                ).ciphertext
            }
            try Console.emit(Array(ciphertext))
        }
    }

    struct Decrypt: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Decrypts standard input to standard output, raw bytes both.")

        @OptionGroup var federation: FederationOptions

        @Argument(help: "The key. Without --oaep the ciphertext names it, and one of another key is refused.")
        var name: String?

        @OptionGroup var use: UseOptions
        @OptionGroup var rsa: OAEPOptions

        func validate() throws {
            if rsa.oaep, name == nil { throw ValidationError("--oaep needs the key's name") }
            if !rsa.oaep, use.version != nil {
                throw ValidationError("--version needs --oaep: other ciphertexts name theirs")
            }
        }

        func run() async throws {
            let (key, ciphertext) = (try use.reference(name ?? ""), try Input.read())
            let plaintext = try await federation.use {
                if rsa.oaep {
                    return try await $0.oaep(.asymmetricDecrypt, ciphertext, key: key, hash: rsa.hash).output
                }
                return try await $0.decrypt(
                    ciphertext: ciphertext, context: use.pairs(), key: key.name, allowCompromised: use.allowCompromised
                ).plaintext
            }
            try Console.emit(Array(plaintext))
        }
    }

    struct Reencrypt: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Moves the ciphertext on standard input to a key; the plaintext stays in the node.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions

        @Option(help: ArgumentHelp("The context of the new ciphertext; that of --context if absent.", valueName: "k=v"))
        var newContext: [NamedValue] = []

        @Option(help: ArgumentHelp("Refuses a ciphertext of another key.", valueName: "name"))
        var from: String?

        func run() async throws {
            var target = try use.reference(key.name)
            if !newContext.isEmpty { target.context = FailoverClient.entries(try NamedValue.dictionary(newContext)) }
            let ciphertext = try Input.read()
            try await key.federation.emit {
                try await $0.reEncrypt(ciphertext, context: use.pairs(), from: from ?? "", to: target)
            }
        }
    }

    struct Sign: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Writes the signature of standard input.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions
        @OptionGroup var scheme: SignatureOptions

        func run() async throws {
            let message = try Input.message()
            try await key.federation.emit {
                try await $0.sign(message, key: use.reference(key.name), options: scheme.message)
            }
        }
    }

    struct Verify: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Checks a signature or MAC of standard input; the exit code is 0 only if it is valid.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions
        @OptionGroup var scheme: SignatureOptions

        @Option(help: ArgumentHelp("The signature, in raw bytes.", valueName: "file"))
        var signature: String?

        @Option(help: ArgumentHelp("The MAC, in raw bytes.", valueName: "file"))
        var mac: String?

        func validate() throws {
            guard (signature == nil) != (mac == nil) else {
                throw ValidationError("either --signature or --mac is needed")
            }
            if mac != nil, scheme.message != .init() {
                throw ValidationError("--mac takes no --digest, --hash or --padding")
            }
        }

        func run() async throws {
            let (reference, claimed) = (try use.reference(key.name), try Input.read(signature ?? mac))
            let message = try Input.message()
            let answer = try await key.federation.use {
                if mac != nil { return try await $0.verify(mac: claimed, of: message, key: reference) }
                return try await $0.verify(signature: claimed, of: message, key: reference, options: scheme.message)
            }
            guard answer.valid else {
                let versions = use.version.map { "version \($0)" } ?? "any usable version"
                throw CommandFailure(
                    "the \(mac == nil ? "signature" : "MAC") is not valid under \(versions) of the key")
            }
            try key.federation.output.item(["version": answer.keyVersion], text: "valid: version \(answer.keyVersion)")
        }
    }

    struct Mac: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Writes the HMAC of standard input.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions

        func run() async throws {
            let message = try Input.message()
            try await key.federation.emit { try await $0.call(.generateMac, message, key: use.reference(key.name)) }
        }
    }

    struct DataKey: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Prints a new data key and its ciphertext in base64; 'decrypt' recovers the key.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions

        @Option(help: "The length, 16 to 1024; 32 if absent.")
        var bytes: UInt32?

        @Option(help: ArgumentHelp("Makes a key pair, such as ecdsa-p256.", valueName: "algorithm"))
        var pair: String?

        @Flag(help: "Leaves the plaintext out.")
        var noPlaintext = false

        func validate() throws {
            if bytes != nil, pair != nil { throw ValidationError("--pair takes no --bytes") }
            if bytes == 0 { throw ValidationError("--bytes: 0 is not from 16 to 1024") }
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

        @Argument(help: "A placement, placement/tenant or placement/tenant/key, as policies are asked about it.")
        var name: String

        @Option(help: "How many, 1 to 65536.")
        var bytes: UInt32 = 32

        func run() async throws { try await federation.emit { try await $0.random(bytes, scope: name) } }
    }

    struct Agree: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Writes the secret of ECDH or X25519 with the public key on standard input, PEM or DER.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions

        func run() async throws {
            let peer = try Input.key(.publicKey)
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
            abstract: "Writes the shared secret of the ciphertext on standard input.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions

        func run() async throws {
            let ciphertext = try Input.read()
            try await key.federation.emit { try await $0.call(.decapsulate, ciphertext, key: use.reference(key.name)) }
        }
    }
}

// MARK: - Options

/// How a command uses its key.
struct UseOptions: ParsableArguments {
    @Option(help: "Uses this version of the key and no other.")
    var version: UInt32?

    @Flag(help: "Lets a compromised version process what it once protected.")
    var allowCompromised = false

    @Option(
        help: ArgumentHelp(
            "Seen by policies, and bound into ciphertexts of aes-256; repeated for more.", valueName: "k=v"))
    var context: [NamedValue] = []

    func validate() throws {
        if version == 0 { throw ValidationError("--version: versions count from 1") }
        _ = try pairs()
    }

    func pairs() throws -> [String: String] { try NamedValue.dictionary(context) }

    func reference(_ name: String) throws -> Claviger_V1_KeyReference {
        .init(name, version: version ?? 0, allowCompromised: allowCompromised, context: try pairs())
    }
}

struct SignatureOptions: ParsableArguments {
    @Flag(help: "The input is the message's digest in raw bytes. For RSA and ECDSA.")
    var digest = false

    @Option(help: "sha256, sha384 or sha512; if absent the one that fits the curve, and sha256 for RSA.")
    var hash: String?

    @Option(help: "For RSA: pss or pkcs1; pss if absent.")
    var padding: String?

    var message: Claviger_V1_SignatureOptions { .init(isDigest: digest, hash: hash, padding: padding) }
}

struct OAEPOptions: ParsableArguments {
    @Flag(help: "Uses an RSA key, by OAEP.")
    var oaep = false

    @Option(help: "The hash of OAEP: sha256, sha384 or sha512; sha256 if absent.")
    var hash: String?

    func validate() throws {
        if hash != nil, !oaep { throw ValidationError("--hash needs --oaep") }
    }
}

// MARK: - Results

extension FederationOptions {
    private struct BytesRow: Encodable {
        let version: UInt32?
        var output: String?
        var plaintext: String?
        var ciphertext: String?
        var publicKey: String?
    }

    /// Writes a call's result in raw bytes, or as JSON in base64 with the key's version.
    func emit(_ call: (FailoverClient) async throws -> Claviger_V1_OutputResponse) async throws {
        let answer = try await use(call)
        guard output.format == .json else { return try Console.emit(Array(answer.output)) }
        let version = answer.keyVersion == 0 ? nil : answer.keyVersion
        try Console.say(Output.json(BytesRow(version: version, output: answer.output.base64EncodedString())))
    }

    fileprivate func showSecret(_ call: (FailoverClient) async throws -> Claviger_V1_SecretResponse) async throws {
        let answer = try await use(call)
        let row = BytesRow(
            version: answer.keyVersion, plaintext: answer.plaintext.base64EncodedString().unlessEmpty,
            ciphertext: answer.ciphertext.base64EncodedString(),
            publicKey: answer.publicKey.base64EncodedString().unlessEmpty)
        let lines = [
            "version     \(answer.keyVersion)", row.plaintext.map { "plaintext   \($0)" },
            row.ciphertext.map { "ciphertext  \($0)" }, row.publicKey.map { "public-key  \($0)" },
        ]
        try output.item(row, text: lines.compactMap(\.self).joined(separator: "\n"))
    }
}
