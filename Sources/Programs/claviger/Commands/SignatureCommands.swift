import Administration
import ArgumentParser
import ClientAPI
import ClientSigning
import KeyJobs

/// The commands of signatures and MACs.
extension CryptoCommands {
    struct Sign: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Writes the signature of standard input.",
            discussion: "RSA and ECDSA sign input of any size. Ed25519 and ML-DSA sign up to 1000000 bytes.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions
        @OptionGroup var scheme: SignatureOptions

        func validate() throws {
            if scheme.saltLength?.lowercased() == "auto" {
                throw ValidationError("--salt-length auto applies only to verify; to sign, specify a number of bytes")
            }
        }

        func run() async throws {
            try await key.federation.emit { try await scheme.input(for: use.reference(key.name), client: $0).sign() }
        }
    }

    struct Verify: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Checks a signature or MAC of standard input. Exits with 0 only if it is valid.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions
        @OptionGroup var scheme: SignatureOptions

        @Option(
            help: ArgumentHelp(
                "The signature: raw bytes, hexadecimal, base64, or the JSON output of sign.", valueName: "file")
        )
        var signature: String?

        @Option(help: ArgumentHelp("The MAC, in any format that --signature accepts.", valueName: "file"))
        var mac: String?

        func validate() throws {
            guard (signature == nil) != (mac == nil) else {
                throw ValidationError("either --signature or --mac is required")
            }
            if mac != nil, scheme.message != .init() {
                throw ValidationError(
                    "--mac cannot be combined with --digest, --hash, --padding, --salt-length or --format")
            }
        }

        func run() async throws {
            let reference = try use.reference(key.name)
            let claimed = try Input.signature(signature ?? mac)
            let answer = try await key.federation.use {
                if mac != nil { return try await $0.verify(mac: claimed, of: Mac.message(), key: reference) }
                return try await scheme.input(for: reference, client: $0).verify(claimed)
            }
            let check = SignatureCheck(
                key: key.name, version: use.version, isMAC: mac != nil, padding: scheme.padding,
                saltLength: scheme.saltLength, format: scheme.format)
            try check.requireValid(claimed, by: answer)
            try key.federation.output.item(["version": answer.keyVersion], text: "valid: version \(answer.keyVersion)")
        }
    }

    struct Mac: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Writes the HMAC of standard input, which may have up to 1000000 bytes.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions

        static func message() throws -> [UInt8] {
            try Input.read(
                limit: SignedMessage.limit,
                advice: ", and the node requires the whole message for an HMAC: compute the HMAC of a checksum file "
                    + "from sha256sum instead")
        }

        func run() async throws {
            let message = try Self.message()
            try await key.federation.emit { try await $0.call(.generateMac, message, key: use.reference(key.name)) }
        }
    }
}

/// How a signature is made.
struct SignatureOptions: ParsableArguments {
    @Flag(help: "Treats the input as the message's digest, in raw bytes. Applies to RSA and ECDSA.")
    var digest = false

    @Option(help: "The hash: sha256, sha384 or sha512. The default is the hash that fits the curve, or sha256 for RSA.")
    var hash: String?

    @Option(help: "For RSA: pss or pkcs1. The default is pss.")
    var padding: String?

    @Option(
        help: "For PSS: the salt length in bytes, or auto to verify any length. The default is the length of the hash.")
    var saltLength: String?

    @Option(help: "For ECDSA: der (the default), or raw for r and s as in JWTs.")
    var format: String?

    var message: Claviger_V1_SignatureOptions {
        .init(isDigest: digest, hash: hash, padding: padding, saltLength: saltLength, format: format)
    }

    /// Reads standard input.
    fileprivate func input(for key: Claviger_V1_KeyReference, client: FailoverClient) async throws -> SignedMessage {
        let file = try MessageFile(path: nil)
        return try await SignedMessage(key: key, options: message, client: client) { try file.next() }
    }
}
