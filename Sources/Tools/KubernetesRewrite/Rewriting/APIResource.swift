import KubernetesAPI
import YAMLGuard

/// A kind of object that the cluster stores.
struct APIResource: Hashable {
    private struct Discovery: Decodable {
        struct Group: Decodable {
            struct Metadata: Decodable { let name: String? }

            let metadata: Metadata?
            /// The preferred version is the first.
            let versions: [Version]?
        }

        struct Version: Decodable {
            let version: String
            let resources: [Resource]?
            let freshness: String?
        }

        struct Resource: Decodable {
            let resource: String
            let verbs: [String]?

            /// While a definition is being deleted, its resource no longer lists `patch`, but still accepts it.
            var canBeRewritten: Bool {
                let listed = Set(verbs ?? [])
                return listed.isSuperset(of: ["list", "patch"])
                    || listed == ["delete", "deletecollection", "get", "list", "watch"]
            }
        }

        let items: [Group]
    }

    /// Empty for the core group.
    let group: String
    /// The version through which requests go. Discovery chooses the preferred one.
    private(set) var version: String
    let plural: String
    let servedVersions: [String]

    /// The same objects as another version shows them.
    func through(_ version: String) -> APIResource {
        var other = self
        other.version = version
        return other
    }

    /// As in an EncryptionConfiguration and in the API server's metrics.
    var name: String { group.isEmpty ? plural : "\(plural).\(group)" }

    /// The path of the objects of all namespaces.
    var path: String { path(of: [plural]) }

    /// The path of the discovery document of the version.
    var versionPath: String { path(of: []) }

    func path(of object: ObjectMetadata) -> String {
        path(of: (object.namespace.map { ["namespaces", $0] } ?? []) + [plural, object.name])
    }

    private func path(of segments: [String]) -> String {
        let root = group.isEmpty ? ["api", version] : ["apis", group, version]
        return (root + segments).map { "/" + APIRequest.escaped($0) }.joined()
    }

    /// All resources whose objects can be listed and patched. The core group comes first.
    static func discover(with client: APIClient) async throws -> [APIResource] {
        let accept = ["v2", "v2beta1"].map { "application/json;g=apidiscovery.k8s.io;v=\($0);as=APIGroupDiscoveryList" }
        var found: [APIResource] = []
        for root in ["/api", "/apis"] {
            let answer = try await client.send(APIRequest(target: root, accept: accept.joined(separator: ",")))
            let discovery: Discovery = try answer.decoded(as: "the cluster's resources")
            found += discovery.items.flatMap(resources)
        }
        return found
    }

    private static func resources(of group: Discovery.Group) -> [APIResource] {
        // Only an extension server that is down is stale, and it has a storage of its own.
        let served = (group.versions ?? []).filter { $0.freshness != "Stale" }.flatMap { version in
            (version.resources ?? []).filter(\.canBeRewritten).map { (plural: $0.resource, version: version.version) }
        }
        var seen: Set<String> = []
        return served.filter { seen.insert($0.plural).inserted }.map { preferred in
            APIResource(
                group: group.metadata?.name ?? "", version: preferred.version, plural: preferred.plural,
                servedVersions: served.filter { $0.plural == preferred.plural }.map(\.version))
        }
    }

    /// The group may be left out if the name is unambiguous without it.
    static func named(_ name: String, among all: [APIResource]) throws(KubernetesFailure) -> APIResource {
        if let exact = all.first(where: { $0.name == name }) { return exact }
        let matches = all.filter { $0.plural == name }
        guard matches.count == 1 else {
            let advice =
                matches.isEmpty
                ? "write it in the plural, as in secrets or widgets.example.com. A custom resource must be "
                    + "installed, and must serve a version"
                : "write one of \(Excerpt.of(matches.map(\.name).joined(separator: ", "), atMost: 400))"
            throw KubernetesFailure(
                "the cluster has no resource '\(Excerpt.of(name))' that can be rewritten; \(advice)")
        }
        return matches[0]
    }
}

/// The part of an object that a rewrite reads.
struct ObjectMetadata: Codable {
    let name: String
    let namespace: String?
    let resourceVersion: String?

    var fullName: String { namespace.map { "\($0)/\(name)" } ?? name }
}

struct APIObject: Decodable { let metadata: ObjectMetadata }

/// One page of a list.
struct ObjectPage: Decodable {
    struct Metadata: Decodable {
        let `continue`: String?
        let remainingItemCount: UInt32?
    }

    static let empty = ObjectPage(metadata: Metadata(continue: nil, remainingItemCount: nil), items: nil)

    let metadata: Metadata
    private let items: [APIObject]?

    var objects: [ObjectMetadata] { (items ?? []).map(\.metadata) }

    /// Nil on the last page.
    var next: String? { metadata.continue.flatMap { $0.isEmpty ? nil : $0 } }
}
