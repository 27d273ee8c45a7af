package import Addressing

/// A key in a key service, and the way to it: an entry of the seals file with its defaults filled in.
package struct KeyServiceKey: Hashable, Sendable {
    /// The provider, with what only it needs.
    enum Service: Hashable, Sendable {
        case transit(TransitKey)
        case aws(AWSKey)
        case google(GoogleKey)
        case azure(AzureKey)
        case kmip(KMIPKey)
    }

    let service: Service
    /// The key as the provider names it.
    package let name: String
    /// Where the node gets its credentials. Nil if the service issues them, or a variable names the place.
    package let credentialsEndpoint: WebURL?
    /// A PEM file to trust in place of the system's authorities.
    let authorities: String?
    /// Nil if the credentials need no file, or the platform's environment names it.
    let tokenFile: String?
    /// Where the service sees the root key.
    package let jurisdictions: [String]

    var kind: SealDefinition.Kind {
        switch service {
        case .transit: .transit
        case .aws: .awsKMS
        case .google: .googleKMS
        case .azure: .azureKeyVault
        case .kmip: .kmip
        }
    }

    /// Where the service is called, with its scheme.
    package var endpoint: String {
        switch service {
        case .transit(let key): key.endpoint.origin
        case .aws(let key): key.endpoint.origin
        case .google(let key): key.endpoint.origin
        case .azure(let key): key.endpoint.origin
        case .kmip(let key): "kmip://\(key.endpoint)"
        }
    }

    /// Whether TLS to the service may end anywhere in the world.
    package var hasGlobalEndpoint: Bool {
        if case .google(let key) = service { GoogleUniverse.isGlobal(key.endpoint) } else { false }
    }

    /// The file that lets its reader call the service as this node, if the seals file names one.
    var secretFile: String? {
        if case .kmip(let key) = service { key.keyFile } else { tokenFile }
    }

    /// What fails as one. The name of an Azure vault does not tell its region, so the vault stands for that.
    package var failureDomain: String {
        switch service {
        case .transit(let key): "the transit server \(key.endpoint.authority)"
        case .aws(let key): "AWS KMS in \(key.region)"
        case .google(let key): "Google Cloud KMS in \(key.location)"
        case .azure(let key): "the Azure key vault \(key.vault)"
        case .kmip(let key): "the KMIP server \(key.endpoint)"
        }
    }

    /// Tells keys apart. The name of a transit key or a KMIP key means nothing without its server.
    package var identity: String {
        switch service {
        case .transit, .kmip: "\(endpoint)/\(name)"
        case .aws, .google, .azure: name
        }
    }
}

/// A key of the transit engine of Vault or OpenBao.
struct TransitKey: Hashable, Sendable {
    enum Credentials: String, CaseIterable, Sendable { case certificate, jwt, tokenFile }

    let endpoint: WebURL
    let credentials: Credentials
    let namespace: String?
    let mount: String
    let key: String
    let loginMount: String
    let role: String?
}

/// A symmetric key of AWS KMS.
struct AWSKey: Hashable, Sendable {
    enum Credentials: String, CaseIterable, Sendable { case webIdentity, container, instance }

    let endpoint: WebURL
    let credentials: Credentials
    let region: String
    let role: String?
}

/// A symmetric key of Google Cloud KMS.
struct GoogleKey: Hashable, Sendable {
    let endpoint: WebURL
    let location: String
    /// The universe that the key is in. Nil if neither the key nor its endpoint tells.
    let universe: GoogleUniverse?
    /// The provider of a workload identity pool. Nil for the credentials of the instance.
    let audience: String?
}

/// An RSA key of Azure Key Vault or Managed HSM.
struct AzureKey: Hashable, Sendable {
    let endpoint: WebURL
    let credentials: PlatformCredentials
    /// The vault's host.
    let vault: String
    let key: String
    let tenant: String?
    let clientID: String?
    /// The `credentialsEndpoint`, if the seals file has one.
    let writtenIssuer: WebURL?
    /// Where the agent of Azure Arc puts the secrets of its challenges.
    let arcTokenDirectory: String

    /// A Managed HSM has roles of its own, which are assigned in the HSM itself.
    var isManagedHSM: Bool { vault.split(separator: ".").dropFirst().first == "managedhsm" }

    /// What tokens are for. A challenge could name another service, and so get a token for that.
    var resource: String { "https://\(vault.drop { $0 != "." }.dropFirst())" }
}

/// An AES key of a KMIP server.
struct KMIPKey: Hashable, Sendable {
    enum Credentials: String, CaseIterable, Sendable { case certificate, keyFile }

    static let standardPort = 5696

    let endpoint: HostPort
    /// Both files are nil for the node's own certificate.
    let certificateFile: String?
    let keyFile: String?
}

/// The sources of credentials of Google and Azure.
enum PlatformCredentials: String, CaseIterable, Sendable { case instance, tokenFile }

/// The addresses at which platforms give their own workloads credentials, in plain HTTP.
enum PlatformAddress {
    static let metadata = "http://169.254.169.254"
    static let ecsAgent = "http://169.254.170.2"
    private static let hosts = ["169.254.169.254", "169.254.170.2", "169.254.170.23"]
    private static let hostsOfIPv6 = ["fd00:ec2::254", "fd00:ec2::23", "fd20:ce::254"]

    /// Reads an address that a platform has put into a variable. Platforms write `localhost`, which is not looked up.
    static func url(ofVariable text: String) -> WebURL? {
        guard let url = WebURL(text) else { return nil }
        guard url.host.lowercased() == "localhost", !url.usesTLS else { return url }
        return WebURL("http://127.0.0.1:\(url.port)\(url.path)\(url.query)")
    }

    /// Whether a request to it stays on the machine or its platform.
    static func isLocal(_ url: WebURL) -> Bool {
        HostKind.isLoopback(url.host) || (hosts + hostsOfIPv6).contains(url.host.lowercased())
    }
}
