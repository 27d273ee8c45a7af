import Addressing
import Sovereignty
import YAMLGuard

/// Reads the entries of key services in the seals file.
extension KeyServiceKey {
    init(transit value: YAMLValue) throws(DocumentError) {
        let entry = try Entry(value, adding: ["address", "namespace", "mount", "role", "loginMount"])
        let credentials = try entry.fields.required("credentials").word(TransitKey.Credentials.self)
        switch credentials {
        case .certificate: try entry.check(forbids: ["credentialsEndpoint", "tokenFile"])
        case .jwt: try entry.check(requires: ["role", "tokenFile"], forbids: ["credentialsEndpoint"])
        case .tokenFile:
            try entry.check(requires: ["tokenFile"], forbids: ["credentialsEndpoint", "role", "loginMount"])
        }
        let hasEndpoint = entry.fields.optional("endpoint") != nil
        if hasEndpoint, let address = entry.fields.optional("address") {
            throw address.error("'address' and 'endpoint' mean the same; remove one of them")
        }
        let endpoint = try entry.url(hasEndpoint ? "endpoint" : "address", default: nil)
        guard endpoint.usesTLS || credentials != .certificate else {
            throw value.error("a login by certificate requires an address that begins with https://")
        }
        let key = TransitKey(
            endpoint: endpoint, credentials: credentials, namespace: try entry.words("namespace", allowsSlashes: true),
            mount: try entry.words("mount", allowsSlashes: true) ?? "transit", key: try entry.words("key") ?? "",
            loginMount: try entry.words("loginMount", allowsSlashes: true) ?? (credentials == .jwt ? "jwt" : "cert"),
            role: try entry.printable("role"))
        let name = [key.namespace, key.mount, key.key].compactMap(\.self).joined(separator: "/")
        try self.init(.transit(key), name: name, credentialsEndpoint: nil, entry)
    }

    init(aws value: YAMLValue) throws(DocumentError) {
        let entry = try Entry(value, adding: ["role"])
        let parts = entry.key.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        guard !entry.key.hasPrefix("alias/"), parts.last?.hasPrefix("alias/") != true else {
            throw entry.keyValue.error("an alias can be pointed at another key; write the ARN of the key itself")
        }
        guard parts.count == 6, parts[0] == "arn", parts[2] == "kms", NameRules.isName(parts[3]),
            parts[5].hasPrefix("key/"), Entry.isWord(parts[5].dropFirst("key/".count))
        else { throw entry.keyValue.error("expected the ARN of a key, as arn:aws:kms:REGION:ACCOUNT:key/ID") }
        let region = parts[3]
        let domains = [
            "aws": "amazonaws.com", "aws-us-gov": "amazonaws.com", "aws-cn": "amazonaws.com.cn",
            "aws-eusc": "amazonaws.eu",
        ]
        let domain = domains[parts[1]]
        let credentials = try entry.fields.required("credentials").word(AWSKey.Credentials.self)
        var issuer: WebURL?
        switch credentials {
        case .webIdentity:
            issuer = try entry.url("credentialsEndpoint", default: domain.map { "https://sts.\(region).\($0)" })
        case .container:
            try entry.check(forbids: ["role"])
            if entry.fields.optional("credentialsEndpoint") != nil {
                issuer = try entry.url("credentialsEndpoint", default: nil, mayBePlatform: true, mayHavePath: true)
            }
        case .instance:
            try entry.check(forbids: ["role", "tokenFile"])
            issuer = try entry.metadataURL()
        }
        let key = AWSKey(
            endpoint: try entry.url("endpoint", default: domain.map { "https://kms.\(region).\($0)" }),
            credentials: credentials, region: region, role: try entry.printable("role"))
        try self.init(.aws(key), name: entry.key, credentialsEndpoint: issuer, entry)
    }

    init(google value: YAMLValue, variables: (String) -> String?) throws(DocumentError) {
        let entry = try Entry(value, adding: ["audience", "universeDomain"])
        let parts = entry.key.split(separator: "/", omittingEmptySubsequences: false)
        // A project's ID may begin with a domain or with the word of a sovereign cloud, and a colon.
        guard parts.count == 8,
            [0, 2, 4, 6].map({ parts[$0] }) == ["projects", "locations", "keyRings", "cryptoKeys"],
            parts.allSatisfy({ Entry.isWord($0.filter { $0 != ":" }) })
        else {
            throw entry.keyValue.error(
                "expected a key without a version, as projects/PROJECT/locations/LOCATION/keyRings/RING/cryptoKeys/KEY")
        }
        let sign = GoogleUniverse.Sign(project: String(parts[1]), location: String(parts[3]))
        let declared = try entry.universe(fitting: sign)
        let written = ["endpoint", "credentialsEndpoint"].compactMap { try? entry.printable($0).flatMap(WebURL.init) }
        // Google's own clients read this variable. It only chooses defaults, so it overrules nothing that is written.
        let ofPlatform = variables("GOOGLE_CLOUD_UNIVERSE_DOMAIN").flatMap { GoogleUniverse($0) }
        let candidates = [declared] + written.map { GoogleUniverse(of: $0) } + [ofPlatform, .ofPublic]
        let standard = candidates.compactMap(\.self).first(where: sign.allows)
        func address(_ name: String, service: String) throws(DocumentError) -> WebURL {
            guard standard != nil || entry.fields.optional(name) != nil else {
                throw entry.keyValue.error(
                    "this key is in a sovereign cloud; write that cloud's domain into the field 'universeDomain'")
            }
            let url = try entry.url(name, default: standard.map { "https://\(service).\($0.domain)" })
            guard let other = GoogleUniverse(of: url), other != standard else { return url }
            throw try entry.fields.required(name).error(
                "this address belongs to the universe \(other.domain), and the key is in another one; remove the field")
        }
        let issuer: WebURL
        switch try entry.fields.required("credentials").word(PlatformCredentials.self) {
        case .instance:
            try entry.check(forbids: ["audience", "tokenFile"])
            issuer = try entry.metadataURL()
        case .tokenFile:
            try entry.check(requires: ["audience", "tokenFile"])
            issuer = try address("credentialsEndpoint", service: "sts")
        }
        let endpoint = try address("endpoint", service: "cloudkms")
        let key = GoogleKey(
            endpoint: endpoint, location: String(parts[3]), universe: declared ?? GoogleUniverse(of: endpoint),
            audience: try entry.printable("audience"))
        try self.init(.google(key), name: entry.key, credentialsEndpoint: issuer, entry)
    }

    init(azure value: YAMLValue) throws(DocumentError) {
        let entry = try Entry(value, adding: ["tenant", "clientID", "arcTokenDirectory"])
        let url = WebURL(entry.key)
        let path = url?.path.split(separator: "/") ?? []
        guard let url, url.usesTLS, url.query.isEmpty, HostKind(url.host) == .name, url.host.contains("."),
            path.count == 2, path[0] == "keys", Entry.isWord(path[1])
        else {
            throw entry.keyValue.error("expected a key without a version, as https://VAULT.vault.azure.net/keys/NAME")
        }
        let credentials = try entry.fields.required("credentials").word(PlatformCredentials.self)
        let vault = url.host.lowercased()
        let issuer: WebURL
        switch credentials {
        case .instance:
            try entry.check(forbids: ["tenant", "tokenFile"])
            issuer = try entry.metadataURL()
        case .tokenFile:
            try entry.check(forbids: ["arcTokenDirectory"])
            let authorities = [
                ".azure.net": "https://login.microsoftonline.com", ".azure.cn": "https://login.chinacloudapi.cn",
                ".usgovcloudapi.net": "https://login.microsoftonline.us",
            ]
            let authority = authorities.first { vault.hasSuffix($0.key) }?.value
            issuer = try entry.url("credentialsEndpoint", default: authority)
        }
        let key = AzureKey(
            endpoint: try entry.url("endpoint", default: url.origin), credentials: credentials, vault: vault,
            key: String(path[1]), tenant: try entry.words("tenant"), clientID: try entry.words("clientID"),
            writtenIssuer: entry.fields.optional("credentialsEndpoint") == nil ? nil : issuer,
            arcTokenDirectory: try entry.path("arcTokenDirectory") ?? "/var/opt/azcmagent/tokens")
        try self.init(.azure(key), name: "https://\(key.vault)/keys/\(key.key)", credentialsEndpoint: issuer, entry)
    }

    init(kmip value: YAMLValue) throws(DocumentError) {
        let files = ["certificateFile", "keyFile"]
        let entry = try Entry(value, knowing: files)
        switch try entry.fields.required("credentials").word(KMIPKey.Credentials.self) {
        case .certificate: try entry.check(forbids: files)
        case .keyFile: try entry.check(requires: files)
        }
        let key = KMIPKey(
            endpoint: try entry.address("endpoint", defaultPort: KMIPKey.standardPort),
            certificateFile: try entry.path("certificateFile"), keyFile: try entry.path("keyFile"))
        try self.init(.kmip(key), name: entry.key, credentialsEndpoint: nil, entry)
    }

    private init(
        _ service: Service, name: String, credentialsEndpoint: WebURL?, _ entry: Entry
    ) throws(DocumentError) {
        let list = try entry.fields.required("jurisdictions")
        let jurisdictions = try list.texts()
        guard (1...Jurisdictions.most).contains(jurisdictions.count), jurisdictions.allSatisfy(NameRules.isJurisdiction)
        else { throw list.error("expected 1 to \(Jurisdictions.most) jurisdictions in capitals, such as [EU, DE]") }
        self.init(
            service: service, name: name, credentialsEndpoint: credentialsEndpoint,
            authorities: try entry.path("caFile"), tokenFile: try entry.path("tokenFile"),
            jurisdictions: jurisdictions.sorted())
        let usesTLS = !endpoint.hasPrefix("http://") || credentialsEndpoint?.usesTLS == true
        if let idle = entry.fields.optional("caFile"), !usesTLS {
            throw idle.error("no address of this seal uses TLS; use https://, or remove this field")
        }
    }
}

/// The fields of one key service.
private struct Entry {
    private static let common = ["key", "credentials", "jurisdictions", "endpoint", "caFile"]
    private static let textLimit = 1024

    let fields: YAMLFields
    let keyValue: YAMLValue
    let key: String

    /// For a service that takes tokens.
    init(_ value: YAMLValue, adding own: [String]) throws(DocumentError) {
        try self.init(value, knowing: ["credentialsEndpoint", "tokenFile"] + own)
    }

    init(_ value: YAMLValue, knowing own: [String]) throws(DocumentError) {
        fields = try value.fields(known: Self.common + own)
        keyValue = try fields.required("key")
        key = try Self.printable(keyValue)
    }

    /// Whether the text can stand between two slashes of a URL as it is.
    static func isWord(_ text: some StringProtocol) -> Bool {
        text.contains { $0 != "." }
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
    }

    /// A field of another source of credentials would suggest a fallback, and there is none.
    func check(requires required: [String] = [], forbids forbidden: [String] = []) throws(DocumentError) {
        let source = try fields.required("credentials").text()
        if let missing = required.first(where: { fields.optional($0) == nil }) {
            throw fields.owner.error("'credentials: \(source)' requires the field '\(missing)'")
        }
        if let idle = forbidden.lazy.compactMap(fields.optional).first {
            throw idle.error("'credentials: \(source)' does not use this field; remove it")
        }
    }

    func path(_ name: String) throws(DocumentError) -> String? { try fields.optional(name).map(SealDefinition.path) }

    func printable(_ name: String) throws(DocumentError) -> String? { try fields.optional(name).map(Self.printable) }

    func words(_ name: String, allowsSlashes: Bool = false) throws(DocumentError) -> String? {
        guard let value = fields.optional(name) else { return nil }
        let text = try Self.printable(value)
        let words = allowsSlashes ? text.split(separator: "/") : [text[...]]
        guard !words.isEmpty, words.allSatisfy(Self.isWord) else {
            throw value.error("may contain only letters, digits and the signs - _ .\(allowsSlashes ? " /" : "")")
        }
        return words.joined(separator: "/")
    }

    /// Reads `HOST:PORT` or `HOST`, also with the scheme that reports show.
    func address(_ name: String, defaultPort: Int) throws(DocumentError) -> HostPort {
        let value = try fields.required(name)
        let text = String(try Self.printable(value).lowercased().trimmingPrefix("kmip://"))
        let hasPort = text.contains(":") && text.last != "]"
        guard let address = try? HostPort(parsing: hasPort ? text : "\(text):\(defaultPort)"),
            HostPort.isHost(address.host)
        else { throw value.error("expected an address as HOST:PORT, such as kmip.example:5696 or [::1]:5696") }
        return address
    }

    /// The universe that the field or the key's name tells.
    func universe(fitting sign: GoogleUniverse.Sign) throws(DocumentError) -> GoogleUniverse? {
        guard let value = fields.optional("universeDomain") else {
            return if case .sovereign(let known) = sign { known } else { nil }
        }
        guard let universe = GoogleUniverse(try Self.printable(value)) else {
            throw value.error("expected a domain without a scheme, such as s3nsapis.fr")
        }
        guard sign.allows(universe) else { throw value.error("the key's name shows that it is in another universe") }
        return universe
    }

    func metadataURL() throws(DocumentError) -> WebURL {
        try url("credentialsEndpoint", default: PlatformAddress.metadata, mayBePlatform: true)
    }

    func url(
        _ name: String, default standard: String?, mayBePlatform: Bool = false, mayHavePath: Bool = false
    ) throws(DocumentError) -> WebURL {
        if fields.optional(name) == nil, let url = standard.flatMap(WebURL.init) { return url }
        let value = try fields.required(name)
        guard let url = WebURL(try Self.printable(value)), mayHavePath || (url.path == "/" && url.query.isEmpty) else {
            throw value.error("expected an address as https://HOST:PORT\(mayHavePath ? "/PATH" : ", without a path")")
        }
        guard url.isProtected || (mayBePlatform && PlatformAddress.isLocal(url)) else {
            let platform = mayBePlatform ? " and to the platforms' fixed addresses" : ""
            throw value.error("plain HTTP may go only to a loopback address such as 127.0.0.1\(platform); use https://")
        }
        return url
    }

    private static func printable(_ value: YAMLValue) throws(DocumentError) -> String {
        let text = try value.text()
        guard NameRules.isPrintable(text, 1...textLimit), !text.contains(" ") else {
            throw value.error("must have at most \(textLimit) characters of printable ASCII, without spaces")
        }
        return text
    }
}
