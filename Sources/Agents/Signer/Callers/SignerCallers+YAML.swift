package import Files
import Identity
import Sovereignty
import Topology
import WebTokens
import YAMLGuard

extension SignerCallers {
    /// The largest file, in bytes.
    static let fileLimit = 1 << 20

    /// Reads and checks the file at `path`, and the files that it names. `read` returns the text at a path.
    package init(path: String, trustDomain: String, read: @escaping (String) -> Result<String, LocatedError>)
        throws(LocatedError)
    {
        let text = try read(path).get()
        let folder = path.lastIndex(of: "/").map { String(path[...$0]) } ?? ""
        var reader = CallersReader(trustDomain: trustDomain, folder: folder, read: read)
        do throws(DocumentError) {
            try reader.add(try YAMLValue(parsing: text, source: path))
        } catch {
            throw LocatedError(error.place, error.problem)
        }
        self = reader.callers
    }
}

private struct CallersReader {
    private static let clusterLimit = 256

    let trustDomain: String
    /// Empty, or with a slash at its end.
    let folder: String
    let read: (String) -> Result<String, LocatedError>
    var callers = SignerCallers()
    var operators: [SPIFFEID] = []
    /// The cluster of each key of an issuer or an authority.
    var clustersByKey: [String: String] = [:]
    var nodes: Set<String> = []

    mutating func add(_ root: YAMLValue) throws(DocumentError) {
        let fields = try root.fields("clusters", "operators")
        if let list = fields.optional("operators") {
            for item in try list.items() {
                operators.append(try NameGrant.identity(try item.text(), at: item, trustDomain: trustDomain))
            }
            guard !operators.isEmpty else { throw list.error("a federation has at least one operator") }
            callers.operators = operators.map(\.uri)
        }
        let list = try fields.required("clusters")
        let clusters = try list.members()
        guard clusters.count <= Self.clusterLimit else {
            throw list.error("has more than \(Self.clusterLimit) clusters")
        }
        for (cluster, value) in clusters {
            guard NameRules.isName(cluster) else {
                throw value.error("a cluster's name has 1 to 63 characters of a-z, 0-9 and -")
            }
            let parts = try value.fields("serviceAccounts", "machines")
            guard !parts.members.isEmpty else { throw value.error("specify serviceAccounts, machines or both") }
            if let accounts = parts.optional("serviceAccounts") { try add(accounts: accounts, of: cluster) }
            if let machines = parts.optional("machines") { try add(machines: machines, of: cluster) }
        }
    }

    private mutating func add(accounts value: YAMLValue, of cluster: String) throws(DocumentError) {
        let fields = try value.fields("issuer", "audience", "keys", "names")
        let issuer = try fields.required("issuer").text()
        let audience = try fields.required("audience").text()
        guard audience != issuer else {
            throw try fields.required("audience").error(
                "the tokens that pods show to others have the issuer as their audience; use one for the signer alone")
        }
        let file = try fields.required("keys")
        let keys = try issuerKeys(in: file)
        try reserve(keys.map(\.pem), for: cluster, at: file)
        var names: [String: [NameGrant]] = [:]
        for (account, list) in try fields.required("names").members() {
            let parts = account.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
            guard parts.count == 2, NameRules.isName(parts[0]), NameRules.isKeyPart(parts[1]) else {
                throw list.error("expected NAMESPACE/ACCOUNT, such as keys/claviger-eu-1")
            }
            names[account] = try grants(in: list, mayBeNodes: true)
        }
        callers.accounts.append(.init(cluster: cluster, issuer: issuer, audience: audience, keys: keys, names: names))
    }

    private mutating func add(machines value: YAMLValue, of cluster: String) throws(DocumentError) {
        let fields = try value.fields("etcdAuthority", "names")
        let file = try fields.required("etcdAuthority")
        let (path, text) = try content(of: file)
        let authorities: TrustBundle
        do throws(LocatedError) {
            authorities = try TrustBundle(pem: text, path: path)
        } catch {
            throw file.error("\(error)")
        }
        if let obstacle = authorities.anchors.compactMap(\.obstacleToClients).first {
            throw file.error("\(path) has a certificate that cannot vouch for machines: \(obstacle)")
        }
        try reserve(authorities.anchors.map(\.key), for: cluster, at: file)
        let names = try grants(in: fields.required("names"), mayBeNodes: false)
        callers.machines.append(.init(cluster: cluster, etcdAuthorities: authorities, names: names))
    }

    private mutating func grants(in list: YAMLValue, mayBeNodes: Bool) throws(DocumentError) -> [NameGrant] {
        var grants: [NameGrant] = []
        for item in try list.items() {
            let grant = try NameGrant(item, trustDomain: trustDomain)
            if let name = operators.first(where: grant.covers) {
                throw item.error("\(name) is an operator, and this file gives no operator's name")
            }
            if let node = grant.node {
                guard mayBeNodes else { throw item.error("only a service account can get the name of a node") }
                guard nodes.insert(node).inserted else { throw item.error("the node \(node) is given twice") }
            }
            grants.append(grant)
        }
        return grants
    }

    private mutating func reserve(_ keys: [String], for cluster: String, at file: YAMLValue) throws(DocumentError) {
        for key in keys {
            guard let other = clustersByKey.updateValue(cluster, forKey: key), other != cluster else { continue }
            throw file.error("the cluster \(other) has the same key, so each could get the names of the other")
        }
    }

    private func issuerKeys(in file: YAMLValue) throws(DocumentError) -> [IssuerKey] {
        let (path, text) = try content(of: file)
        do throws(IssuerKeyError) {
            return try WebKeySet(parsing: Array(text.utf8)).keys
        } catch {
            throw file.error("\(path): \(error); 'kubectl get --raw /openid/v1/jwks' prints a cluster's keys")
        }
    }

    private func content(of file: YAMLValue) throws(DocumentError) -> (path: String, text: String) {
        let name = try file.text()
        let path = name.hasPrefix("/") ? name : folder + name
        switch read(path) {
        case .success(let text): return (path, text)
        case .failure(let error): throw file.error("\(error)")
        }
    }
}
