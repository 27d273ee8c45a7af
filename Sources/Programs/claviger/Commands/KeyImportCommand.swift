import Administration
import ArgumentParser
import ClientAPI
import Files
import FoundationEssentials
import KeyCrypto
import KeyFormats
import ProgramSupport

extension KeyCommand {
    struct Import: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Imports a key, or a new version, from wrapped material on standard input or from --material.")

        @OptionGroup var key: KeyOptions

        @Option(
            help: ArgumentHelp(
                "The algorithm, such as ecdsa-p256, rsa-3072 or hmac-sha256. The default is aes-256, or the key's "
                    + "algorithm with --new-version.")
        )
        var algorithm: String?

        @Option(help: "The purpose of an RSA key: sign or encrypt.")
        var purpose: String?

        @Flag(help: "Allows the key to be exported with an approval.")
        var exportable = false

        @OptionGroup var tags: TagOptions

        @Flag(help: "Adds a version to a key that was imported, and makes it the primary one.")
        var newVersion = false

        @OptionGroup var expected: KeyGeneration

        @Option(help: ArgumentHelp("A key of the same placement whose purpose is import.", valueName: "name"))
        var wrappingKey: String

        @Option(
            help: ArgumentHelp(
                "A file with an AES or HMAC secret, or with a private key in PEM, DER, JWK or OpenSSH format. Use - "
                    + "for standard input. The material is wrapped on this machine.",
                valueName: "file"))
        var material: String?

        @Option(
            help: ArgumentHelp(
                "The encoding of an AES or HMAC secret in --material: raw (the default), text (one line, without its "
                    + "line ending), hex or base64.",
                valueName: "encoding"))
        var materialEncoding: String?

        @Option(
            help: ArgumentHelp(
                "When the material expires, such as 2031-05-01 or 2031-05-01T12:00:00Z.", valueName: "date"),
            transform: DateArgument.parse)
        var expires: DateArgument?

        private var encoding: SymmetricMaterial.Encoding? {
            materialEncoding.flatMap { SymmetricMaterial.Encoding(rawValue: $0.lowercased()) }
        }

        func validate() throws {
            if materialEncoding != nil, encoding == nil {
                throw ValidationError("--material-encoding must be one of raw, text, hex, base64")
            }
            if materialEncoding != nil, material == nil {
                throw ValidationError("--material-encoding requires --material")
            }
            if expected.generation != 0, !newVersion { throw ValidationError("--generation requires --new-version") }
            let hasTags = try !tags.dictionary().isEmpty
            if newVersion, purpose != nil || exportable || hasTags {
                throw ValidationError(
                    "--new-version cannot be combined with --purpose, --exportable or tags, which apply to the whole "
                        + "key")
            }
        }

        func run() async throws {
            let end = expires.map { Date(timeIntervalSince1970: Double($0.milliseconds) / 1000) }
            let row = try await key.show { client in
                let algorithm = try await chosenAlgorithm(client)
                let (wrapped, wrapping) = try await wrap(for: algorithm, client)
                let timeout = key.federation.limit(making: algorithm)
                if newVersion {
                    return try await client.importKeyVersion(
                        key.name, algorithm: algorithm, wrapped: wrapped, wrappingKey: wrapping, expires: end,
                        expectedGeneration: expected.generation, timeout: timeout
                    ).key
                }
                let request = Claviger_V1_CreateKeyRequest(
                    key.name, algorithm: algorithm, purpose: purpose ?? "", exportable: exportable,
                    tags: try tags.dictionary())
                return try await client.importKey(
                    request, wrapped: wrapped, wrappingKey: wrapping, expires: end, timeout: timeout
                ).key
            }
            if newVersion, let warning = row.sharedSecretWarning { Console.complain("warning: \(warning)") }
            if let newest = row.versions.last, newest.state == "pending" {
                Console.complain(
                    "version \(newest.version) is pending, because a holder does not answer. It comes into use "
                        + "automatically when every holder has received it, or is too stale to serve requests")
            }
        }

        private func chosenAlgorithm(_ client: FailoverClient) async throws -> String {
            if let algorithm { return algorithm.lowercased() }
            guard newVersion else { return "aes-256" }
            do throws(ClientError) {
                return try await client.describeKey(key.name).algorithm
            } catch {
                guard error.code == .permissionDenied else { throw error }
                throw CommandFailure("this caller may not describe \(key.name): specify its algorithm with --algorithm")
            }
        }

        /// The wrapped material, and the version of the wrapping key that opens it.
        private func wrap(for algorithm: String, _ client: FailoverClient) async throws -> (
            [UInt8], Claviger_V1_KeyReference
        ) {
            var wrapping = Claviger_V1_KeyReference(wrappingKey)
            guard let material else { return (try Input.wrappedMaterial(), wrapping) }
            // The node would refuse these too, but only after the file had been read as a private key.
            guard !algorithm.hasPrefix("raw-aes"), algorithm != "secret" else {
                throw CommandFailure("a key of \(algorithm) cannot be imported: a KMIP client registers it")
            }
            let isSymmetric = algorithm.hasPrefix("aes") || algorithm.hasPrefix("hmac")
            let secret =
                isSymmetric
                ? try symmetricKey(in: material, of: algorithm)
                : try await privateKey(in: material, of: algorithm, client)
            let answer = try await client.publicKey(wrapping)
            // Callers can decrypt what is wrapped to any other key.
            guard answer.purpose == "import" else {
                throw CommandFailure("the purpose of \(wrappingKey) is \(answer.purpose), not import")
            }
            wrapping.version = answer.keyVersion
            return (try KeyTransport.wrap(secret, to: KeyType.publicKey(parsing: Array(answer.publicKey))), wrapping)
        }

        private func symmetricKey(in path: String, of algorithm: String) throws -> SharedSecret {
            let file = try Input.read(path == "-" ? nil : path, limit: KeyFile.limit, advice: ", so it is not a key")
            if encoding == nil {
                let keyFile = KeyFile(file, path: path)
                if let found = try? keyFile.privateKey() { throw mismatch(found.type, in: path, wanted: algorithm) }
                try keyFile.checkIsPlainSecret()
            }
            let isAES = algorithm.hasPrefix("aes")
            var secret = try SymmetricMaterial(file, path: path, encoding: encoding, isAES: isAES)
            if let warning = secret.warning { Console.complain("warning: \(path): \(warning)") }
            return SharedSecret(try SecretBytes(wiping: &secret.bytes))
        }

        private func privateKey(in path: String, of algorithm: String, _ client: FailoverClient) async throws
            -> SharedSecret
        {
            guard encoding != .text else {
                throw CommandFailure("--material-encoding text applies only to AES and HMAC")
            }
            let file = try Input.keyFile(path == "-" ? nil : path)
            let found = try file.privateKey()
            guard found.type.algorithmNames.contains(algorithm) else {
                throw mismatch(found.type, in: path, wanted: algorithm)
            }
            if let labels = file.webKeyLabels { try check(labels, in: path) }
            guard found.isOnlyForSignatures else { return found.material }
            let purpose = newVersion ? try await client.describeKey(key.name).purpose : self.purpose ?? "sign"
            guard purpose.lowercased() == "sign" else {
                throw LocatedError(path, "this RSA key is restricted to PSS signatures, so its purpose must be sign")
            }
            if found.hadPSSParameters {
                Console.complain(
                    "warning: \(path): the key specifies a hash and a salt length, which Claviger does not store: pass "
                        + "them to sign and verify with --hash and --salt-length")
            }
            return found.material
        }

        /// A key's purpose never changes, so the default must not overrule what the JWK says.
        private func check(_ labels: WebKeyLabels, in path: String) throws {
            if labels.rsaPurpose == "encrypt", purpose == nil, !newVersion {
                throw LocatedError(path, "this JWK is for encryption: import it with --purpose encrypt")
            }
            if labels.hasID {
                Console.complain(
                    "warning: \(path): the kid is not stored: Claviger publishes the key's thumbprint instead, so keep "
                        + "the former JWK published until its tokens have expired")
            }
            if let algorithm = labels.rsaSignatureAlgorithm, algorithm != "PS256" {
                Console.complain("warning: \(path): the alg is not stored: use 'key public --alg \(algorithm)'")
            }
        }

        private func mismatch(_ type: KeyType, in path: String, wanted: String) -> LocatedError {
            let names = type.algorithmNames.joined(separator: " or ")
            let advice = newVersion ? "all versions of a key must have the same algorithm" : "use --algorithm \(names)"
            return LocatedError(path, "this is a private key of \(names), not of \(wanted): \(advice)")
        }
    }
}
