import Files
import FoundationEssentials
import TextArmor
import Transport
package import YAMLGuard

/// The files in which `kubectl` finds clusters and users. Where several files define a name, the first one counts.
package struct Kubeconfig {
    private let documents: [YAMLValue]

    /// Parses the files, and reads none of those that they refer to.
    package init(_ files: [(path: String, text: String)]) throws(DocumentError) {
        documents = try files.filter { !$0.text.allSatisfy(\.isWhitespace) }.map { file throws(DocumentError) in
            try YAMLValue(parsing: file.text, source: file.path)
        }
    }

    /// The entries of a context, or of the current one. A context may lack a user, as with `kubectl proxy`.
    package func entries(context name: String?) throws -> (cluster: YAMLFields, user: YAMLFields?) {
        let current = try documents.lazy.compactMap { try $0.member("current-context")?.text() }.first
        guard let name = name ?? current else {
            throw KubernetesFailure("the kubeconfig has no current context; name one with --context")
        }
        let context = try entry("context", named: name).supported("cluster", "user", "namespace")
        let cluster = try entry("cluster", named: context.required("cluster").text()).supported(
            "server", "certificate-authority", "certificate-authority-data", "tls-server-name", "disable-compression")
        let user = try context.optional("user").map { try entry("user", named: $0.text()) }?.supported(
            "token", "tokenFile", "client-certificate", "client-certificate-data", "client-key", "client-key-data",
            "exec")
        return (cluster, user)
    }

    func access(context: String?, environment: [String: String]) throws -> ClusterAccess {
        let (cluster, user) = try entries(context: context)
        let url = try cluster.required("server")
        var server: APIServerAddress
        do {
            server = try APIServerAddress(parsing: url.text())
        } catch let failure as KubernetesFailure {
            throw url.error(failure.description)
        }
        // An IPv6 address may stand in brackets.
        server.requiredName = try cluster.optional("tls-server-name")?.text().filter { $0 != "[" && $0 != "]" }
        let authorities = try cluster.pem("certificate-authority")
        let plugin = try user?.optional("exec").map {
            try CredentialPlugin($0, cluster: cluster, authorities: authorities?.text, environment: environment)
        }
        return ClusterAccess(server: server, authorities: authorities) {
            let stated = try user.map(Self.credentials) ?? UserCredentials()
            guard let plugin, stated.token == nil, stated.identity == nil else { return stated }
            return try plugin.run()
        }
    }

    private static func credentials(of user: YAMLFields) throws -> UserCredentials {
        var credentials = UserCredentials()
        if let file = user.optional("tokenFile") {
            credentials.token = try ClusterAccess.token(inFile: file.filePath())
        } else if let token = user.optional("token") {
            credentials.token = try ClusterAccess.token(token.text(), source: token.source)
        }
        switch (try user.pem("client-certificate"), try user.pem("client-key")) {
        case (let certificate?, let key?):
            credentials.identity = (
                PEMText(certificate.text, name: certificate.name), PEMText(key.text, name: key.name)
            )
        case (nil, nil): break
        default: throw user.owner.error("a client certificate and a client key are valid only together")
        }
        return credentials
    }

    private func entry(_ kind: String, named name: String) throws -> YAMLValue {
        var names: [String] = []
        for item in try documents.flatMap({ try $0.member("\(kind)s")?.items() ?? [] }) {
            guard let itemName = try item.member("name")?.text() else { continue }
            names.append(itemName)
            guard itemName == name else { continue }
            guard let entry = try item.member(kind) else { throw item.error("'\(kind)' is missing") }
            return entry
        }
        let known = names.isEmpty ? "none" : Excerpt.of(names.joined(separator: ", "), atMost: 300)
        throw KubernetesFailure("the kubeconfig has no \(kind) '\(Excerpt.of(name))'; it has \(known)")
    }
}

extension YAMLValue {
    /// `kubectl` writes a field that is not set as null, as false, or as an empty text, list or mapping.
    private var isUnset: Bool {
        absence != nil || ["", "false"].contains(try? writtenText())
            || (try? items())?.isEmpty == true || (try? members())?.isEmpty == true
    }

    func member(_ name: String) throws(DocumentError) -> YAMLValue? {
        try members().first { $0.key == name && !$0.value.isUnset }?.value
    }

    /// Refuses any other field that is set. To ignore a proxy or an impersonation would change who sees what.
    func supported(_ names: String...) throws(DocumentError) -> YAMLFields {
        let set = try members().filter { !$0.value.isUnset }
        if let other = set.first(where: { !names.contains($0.key) && $0.key != "extensions" }) {
            throw other.value.error(
                "this field is not supported; use a context without it, or let 'kubectl proxy' make the connection")
        }
        var idle: [DocumentError] = []
        return try fields(known: set.map(\.key), idle: &idle)
    }

    /// A relative path begins at the folder of the kubeconfig.
    func filePath() throws(DocumentError) -> String {
        let path = try text()
        guard !path.hasPrefix("/"), let slash = source.lastIndex(of: "/") else { return path }
        return source[...slash] + path
    }
}

extension YAMLFields {
    /// The text of `NAME-data`, or else that of the file `NAME`.
    fileprivate func pem(_ name: String) throws -> (text: String, name: String)? {
        if let field = optional("\(name)-data") {
            guard let bytes = Data(base64Encoded: try field.text().filter { !$0.isWhitespace }) else {
                throw field.error("is not base64")
            }
            return (String(decoding: bytes, as: UTF8.self), "\(field.source): \(field.path)")
        }
        guard let path = try optional(name)?.filePath() else { return nil }
        return (try TextFile.read(path, limit: 4 << 20), path)
    }
}
