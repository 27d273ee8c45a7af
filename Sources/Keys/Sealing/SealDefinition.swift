import Bytes
import Files
import Sovereignty
package import YAMLGuard

/// How a node reaches one of its seals: an entry of the seals file.
package struct SealDefinition: Hashable, Sendable {
    /// What protects the root key. The numbers are those of the keyring.
    package enum Kind: UInt8, Sendable {
        case passphrase = 1
        case pkcs11, escrow, transit, awsKMS, googleKMS, azureKeyVault, kmip

        /// Whether the seal is a key that a service keeps.
        package var isKeyService: Bool { ![.passphrase, .pkcs11, .escrow].contains(self) }
    }

    /// Where the protecting key is.
    package enum Source: Hashable, Sendable {
        case passphrase(file: String)
        case pkcs11(PKCS11Key)
        case escrow(publicKeyFile: String)
        case keyService(KeyServiceKey)
    }

    /// The name of the seal that `--seal-passphrase-file` gives.
    package static let passphraseName = "passphrase"
    /// The name under which the development seal is shown.
    package static let developmentName = "dev-file"
    /// The most seals of a node.
    package static let limit = 16

    package let name: String
    package let source: Source

    package init(name: String, source: Source) {
        self.name = name
        self.source = source
    }

    package var kind: Kind {
        switch source {
        case .passphrase: .passphrase
        case .pkcs11: .pkcs11
        case .escrow: .escrow
        case .keyService(let key): key.kind
        }
    }

    /// Nil for a seal of another kind.
    package var keyService: KeyServiceKey? {
        if case .keyService(let key) = source { key } else { nil }
    }
}

/// A key in a PKCS #11 token, and the way to it.
package struct PKCS11Key: Hashable, Sendable {
    /// The longest id in bytes.
    static let idLimit = 512

    package let module: String
    package let token: String
    /// The key's CKA_LABEL; empty for any.
    package let label: String
    /// The key's CKA_ID; empty for any.
    package let id: [UInt8]
    package let pinFile: String
    /// Variables for the module's process.
    package let environment: [String: String]
}

extension SealDefinition {
    /// Reads and checks the seals file of a node whose region is under these jurisdictions.
    package static func load(from path: String, within jurisdictions: [String]) throws(DocumentError)
        -> [SealDefinition]
    {
        let text: String
        do throws(LocatedError) {
            text = try TextFile.read(path, limit: 64 << 10)
        } catch {
            throw DocumentError(error.place, error.problem)
        }
        let definitions = try parse(text, source: path, variables: PlatformVariable.value)
        for seal in definitions {
            guard let key = seal.keyService, !Jurisdictions.all(key.jurisdictions, in: jurisdictions) else { continue }
            throw try YAMLValue(parsing: text, source: path).error(
                at: "seals.\(seal.name).\(seal.kind).jurisdictions",
                "the service sees the node's root key, so its jurisdictions must be among those of the node's region: "
                    + jurisdictions.joined(separator: ", "))
        }
        return definitions
    }

    /// Reads and checks the text of a seals file. `source` names it in errors, and `variables` is the environment.
    package static func parse(
        _ text: String, source: String, variables: (String) -> String? = { _ in nil }
    ) throws(DocumentError) -> [SealDefinition] {
        let seals = try YAMLValue(parsing: text, source: source).fields("seals").required("seals")
        let members = try seals.members()
        guard members.count < limit else { throw seals.error("defines more than \(limit - 1) seals") }
        return try members.map { (name, value) throws(DocumentError) in
            guard NameRules.isName(name) else {
                throw value.error("a seal's name must have 1 to 63 characters of a-z, 0-9 and -")
            }
            guard ![passphraseName, developmentName].contains(name) else {
                throw value.error("this name is reserved for a seal that the command line defines")
            }
            return SealDefinition(name: name, source: try Self.source(value, variables: variables))
        }
    }

    private static func source(_ value: YAMLValue, variables: (String) -> String?) throws(DocumentError) -> Source {
        let kinds = ["pkcs11", "passphraseFile", "escrow", "transit", "awsKMS", "googleKMS", "azureKeyVault", "kmip"]
        let fields = try value.fields(known: kinds)
        guard fields.members.count == 1 else {
            throw value.error("a seal must have exactly one of the fields \(kinds.joined(separator: ", "))")
        }
        if let entry = fields.optional("transit") { return .keyService(try KeyServiceKey(transit: entry)) }
        if let entry = fields.optional("awsKMS") { return .keyService(try KeyServiceKey(aws: entry)) }
        if let entry = fields.optional("googleKMS") {
            return .keyService(try KeyServiceKey(google: entry, variables: variables))
        }
        if let entry = fields.optional("azureKeyVault") { return .keyService(try KeyServiceKey(azure: entry)) }
        if let entry = fields.optional("kmip") { return .keyService(try KeyServiceKey(kmip: entry)) }
        if let file = fields.optional("passphraseFile") { return .passphrase(file: try path(file)) }
        if let file = fields.optional("escrow") { return .escrow(publicKeyFile: try path(file)) }
        let key = try fields.required("pkcs11").fields("module", "token", "key", "id", "pinFile", "environment")
        var environment: [String: String] = [:]
        for (name, value) in try key.optional("environment")?.members() ?? [] {
            guard !name.isEmpty, !name.utf8.contains(0), !name.utf8.contains(UInt8(ascii: "=")) else {
                throw value.error("this is not a valid name for an environment variable")
            }
            environment[name] = try text(value, limit: 4096)
        }
        let module = try path(key.required("module"))
        let token = try text(key.required("token"), limit: 32)
        var id: [UInt8] = []
        if let value = key.optional("id") { id = try Self.id(value) }
        let needsLabel = id.isEmpty || key.optional("key") != nil
        let label = needsLabel ? try text(key.required("key"), limit: 255) : ""
        return .pkcs11(
            PKCS11Key(
                module: module, token: token, label: label, id: id, pinFile: try path(key.required("pinFile")),
                environment: environment))
    }

    /// Reads an id as pkcs11-tool prints it, or with the colons of p11tool.
    private static func id(_ value: YAMLValue) throws(DocumentError) -> [UInt8] {
        let digits = try text(value, limit: 3 * PKCS11Key.idLimit).filter { $0 != ":" }
        guard let id = Hexadecimal.decode(digits), (1...PKCS11Key.idLimit).contains(id.count) else {
            throw value.error(
                "an id must have 1 to \(PKCS11Key.idLimit) bytes of two hexadecimal digits each, such as 01ab")
        }
        return id
    }

    static func path(_ value: YAMLValue) throws(DocumentError) -> String {
        let path = try text(value, limit: 4096)
        guard path.hasPrefix("/") else { throw value.error("'\(path)' is not an absolute path") }
        return path
    }

    private static func text(_ value: YAMLValue, limit: Int) throws(DocumentError) -> String {
        let text = try value.text()
        guard text.utf8.count <= limit else { throw value.error("is longer than \(limit) bytes") }
        guard !text.utf8.contains(0) else { throw value.error("has a zero byte") }
        return text
    }
}
