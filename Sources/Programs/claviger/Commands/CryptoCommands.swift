import Administration
import ArgumentParser
import ClientAPI
import FoundationEssentials
import KeyFormats
import ProgramSupport

/// The commands that use a key, from standard input to standard output.
enum CryptoCommands {
    static let all: [any ParsableCommand.Type] = [
        Encrypt.self, Decrypt.self, Reencrypt.self, Sign.self, Verify.self, Mac.self, DataKey.self, Random.self,
        Agree.self, Encapsulate.self, Decapsulate.self,
    ]
}

// MARK: - Options

/// How a command uses its key.
struct UseOptions: ParsableArguments {
    @Option(help: "Uses exactly this version of the key.")
    var version: UInt32?

    @Flag(help: "Allows a compromised version to process data that it protected earlier.")
    var allowCompromised = false

    @Option(
        help: ArgumentHelp(
            "An entry of the encryption context. Policies can check it, and aes-256 binds it to the ciphertext. Can be "
                + "repeated.",
            valueName: "k=v"))
    var context: [NamedValue] = []

    func validate() throws {
        if version == 0 { throw ValidationError("--version: version numbers start at 1") }
        _ = try pairs()
    }

    func pairs() throws -> [String: String] { try NamedValue.dictionary(context) }

    func reference(_ name: String) throws -> Claviger_V1_KeyReference {
        .init(name, version: version ?? 0, allowCompromised: allowCompromised, context: try pairs())
    }
}

struct OAEPOptions: ParsableArguments {
    @Flag(help: "Uses an RSA key with OAEP.")
    var oaep = false

    @Option(help: "The hash for OAEP: sha1, sha256, sha384 or sha512. The default is sha256.")
    var hash: String?

    func validate() throws {
        if hash != nil, !oaep { throw ValidationError("--hash requires --oaep") }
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

    /// Prints a new secret and its ciphertext in base64.
    func showSecret(_ call: (FailoverClient) async throws -> Claviger_V1_SecretResponse) async throws {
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
