package import Administration
package import ClientAPI
import Files
package import FoundationEssentials
import KeyCrypto
package import KeyFormats
package import NIOCore
import ProgramSupport

/// Imports a key or a new version. Plain material is checked against the algorithm, and wrapped on this machine.
package struct KeyImport {
    /// Nil for aes-256, or for the key's own with `newVersion`.
    package var algorithm: String?
    package var purpose: String?
    package var exportable = false
    package var tags: [String: String] = [:]
    package var newVersion = false
    package var expectedGeneration: UInt64 = 0
    /// The path of plain material, or `-` for standard input. Nil if standard input has wrapped material.
    package var material: String?
    package var encoding: SymmetricMaterial.Encoding?
    package var expires: Date?

    private let name: String
    private let wrappingKey: String

    package init(_ name: String, wrappingKey: String) {
        self.name = name
        self.wrappingKey = wrappingKey
    }

    /// Returns the key after the import. `timeLimit` gives the time for an algorithm's call, or nil for the usual one.
    package func run(by client: FailoverClient, timeLimit: (String) -> TimeAmount?) async throws -> Claviger_V1_Key {
        let algorithm = try await chosenAlgorithm(client)
        let (wrapped, wrapping) = try await wrap(for: algorithm, client)
        let timeout = timeLimit(algorithm)
        if newVersion {
            return try await client.importKeyVersion(
                name, algorithm: algorithm, wrapped: wrapped, wrappingKey: wrapping, expires: expires,
                expectedGeneration: expectedGeneration, timeout: timeout
            ).key
        }
        let request = Claviger_V1_CreateKeyRequest(
            name, algorithm: algorithm, purpose: purpose ?? "", exportable: exportable, tags: tags)
        return try await client.importKey(
            request, wrapped: wrapped, wrappingKey: wrapping, expires: expires, timeout: timeout
        ).key
    }

    /// The lines for standard error about the imported key.
    package func remarks(on row: KeyRow) -> [String] {
        var remarks: [String] = []
        if newVersion, let warning = row.sharedSecretWarning { remarks.append("warning: \(warning)") }
        if let newest = row.versions.last, newest.state == "pending" {
            remarks.append(KeyRotation.remark(onVersionAwaitingHolder: newest.version))
        }
        return remarks
    }

    private func chosenAlgorithm(_ client: FailoverClient) async throws -> String {
        if let algorithm { return algorithm.lowercased() }
        guard newVersion else { return "aes-256" }
        do throws(ClientError) {
            return try await client.describeKey(name).algorithm
        } catch {
            guard error.code == .permissionDenied else { throw error }
            throw CommandFailure("this caller may not describe \(name): specify its algorithm with --algorithm")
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
        let purpose = newVersion ? try await client.describeKey(name).purpose : self.purpose ?? "sign"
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
