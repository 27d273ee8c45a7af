import Addressing
import Bytes
import Crypto
import Files
import FoundationEssentials
import HTTPClient
import TextArmor
import Transport

/// Where an API server, or a load balancer in front of several, is reached.
package struct APIServerAddress: HTTPEndpoint, Hashable, Sendable, CustomStringConvertible {
    package let usesTLS: Bool
    package let host: String
    package let port: Int
    package var certifiedName: String
    /// The kubeconfig's `tls-server-name`. If it is set, no other name or address in a certificate counts.
    var requiredName: String?
    /// The path under which a proxy serves the cluster. It is empty, or begins with a slash and ends without one.
    let prefix: String

    /// Errors never quote the text, because it may contain a password.
    package init(parsing text: String) throws(KubernetesFailure) {
        guard let url = WebURL(text), url.query.isEmpty else {
            throw KubernetesFailure("the address must be a URL such as https://10.0.0.11:6443")
        }
        guard url.isProtected else {
            throw KubernetesFailure("plain HTTP would expose the credentials, so it requires a loopback address")
        }
        usesTLS = url.usesTLS
        host = url.host
        port = url.port
        certifiedName = url.host
        prefix = url.path.split(separator: "/").map { "/\($0)" }.joined()
    }

    /// The value of the Host header.
    var authority: String { HostPort(host: host, port: port).description }

    package var description: String { (usesTLS ? "https://" : "http://") + authority + prefix }
}

/// What proves a user to an API server.
struct UserCredentials {
    var token: String?
    var identity: (certificate: PEMText, key: PEMText)?
    /// When a plugin must be asked again.
    var expiry: Date?
}

/// How to reach one Kubernetes cluster, and as whom.
package struct ClusterAccess {
    /// Where the service account of a pod is mounted.
    private static let accountFolder = "/var/run/secrets/kubernetes.io/serviceaccount"

    package let server: APIServerAddress
    /// Nil for the system's authorities.
    let authorities: PEMText?
    /// Tells clusters apart even if they have the same address, as all have from within a pod.
    package let fingerprint: String
    /// Is called again when a server refuses the credentials, because tokens and certificates are renewed.
    let credentials: () throws -> UserCredentials

    init(
        server: APIServerAddress, authorities: (text: String, name: String)?,
        credentials: @escaping () throws -> UserCredentials
    ) {
        self.server = server
        self.authorities = authorities.map { PEMText($0.text, name: $0.name) }
        self.credentials = credentials
        fingerprint = Hexadecimal.encode(SHA256.hash(data: Array("\(server)\n\(authorities?.text ?? "")".utf8)))
    }

    /// Looks where `kubectl` looks: in the file, in `KUBECONFIG`, in `~/.kube/config`, and at the pod's account.
    package static func find(
        kubeconfig: String?, context: String?, environment: [String: String]
    ) throws -> ClusterAccess {
        var files = kubeconfig.map { [$0] } ?? []
        if files.isEmpty, let list = environment["KUBECONFIG"], !list.isEmpty {
            files = list.split(separator: ":").map(String.init).filter(TextFile.exists)
            guard !files.isEmpty else { throw KubernetesFailure("KUBECONFIG names no file that exists: \(list)") }
        }
        if files.isEmpty, let home = environment["HOME"], TextFile.exists("\(home)/.kube/config") {
            files = ["\(home)/.kube/config"]
        }
        if !files.isEmpty {
            let texts = try files.map { (path: $0, text: try TextFile.read($0, limit: 16 << 20)) }
            return try Kubeconfig(texts).access(context: context, environment: environment)
        }
        guard context == nil, let host = environment["KUBERNETES_SERVICE_HOST"],
            let port = environment["KUBERNETES_SERVICE_PORT"].flatMap({ Int($0) })
        else { throw KubernetesFailure("no kubeconfig was found; name one with --kubeconfig or in KUBECONFIG") }
        let authorityFile = "\(accountFolder)/ca.crt"
        return ClusterAccess(
            server: try APIServerAddress(parsing: "https://\(HostPort(host: host, port: port))"),
            authorities: (try TextFile.read(authorityFile, limit: 4 << 20), authorityFile),
            credentials: { UserCredentials(token: try token(inFile: "\(accountFolder)/token")) })
    }

    static func token(inFile path: String) throws -> String {
        try token(TextFile.read(path, limit: 1 << 20, droppingMark: true), source: path)
    }

    /// Drops the white space around a token, and refuses what could not stand in a header.
    static func token(_ text: String, source: String) throws(KubernetesFailure) -> String {
        let words = text.split(whereSeparator: \.isWhitespace)
        guard words.count == 1, words[0].utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            throw KubernetesFailure("\(source): the token must be one word of printable ASCII")
        }
        return String(words[0])
    }
}
