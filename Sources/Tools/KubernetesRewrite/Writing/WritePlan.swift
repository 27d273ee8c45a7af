import Crypto
import FoundationEssentials
import KubernetesAPI
import StrictJSON
import YAMLGuard

/// How the objects of one resource are written so that none of their fields changes.
struct WritePlan: Equatable {
    /// The version through which the patch goes. The API server drops the fields that its schema lacks.
    let version: String
    /// Whether each object is first compared with the result of a dry run. That shows defaults and admission.
    var needsDryRun = true
    /// Versions at which an object may still be stored, with fields that the storage version would drop.
    var earlierVersions: [String] = []
    /// Further such versions, which are not served and so cannot be examined. Nil if their names are not known.
    var hiddenVersions: [String]? = []
}

extension WritePlan {
    private struct Version {
        let name: String
        let isServed: Bool
        let isStorage: Bool
        let schema: PruningSchema
    }

    /// Plans from a CustomResourceDefinition.
    init(definition: JSON) throws(ResourceRefusal) {
        let specification = definition["spec"] ?? .null
        let versions = (specification["versions"]?.elements ?? []).map {
            Version(
                name: $0["name"]?.text ?? "", isServed: $0.isSet("served"), isStorage: $0.isSet("storage"),
                schema: PruningSchema(root: $0["schema"]?["openAPIV3Schema"]))
        }
        let hasWebhook = specification["conversion"]?["strategy"]?.text == "Webhook"
        func isLossless(from source: Version, to target: Version) -> Bool {
            !hasWebhook && (specification.isSet("preserveUnknownFields") || target.schema.keepsAll(of: source.schema))
        }

        guard let storage = versions.first(where: \.isStorage) else {
            throw ResourceRefusal(message: "skipped, because its CustomResourceDefinition has no storage version")
        }
        let substitute = versions.first { $0.isServed && isLossless(from: storage, to: $0) }
        guard let chosen = storage.isServed ? storage : substitute else {
            throw ResourceRefusal(
                message: "skipped, because its storage version \(Excerpt.of(storage.name)) is not served, and a write "
                    + "through another version could remove fields; serve that version")
        }
        let earlier = versions.filter { !$0.isStorage && !isLossless(from: $0, to: storage) }
        let unserved = earlier.filter { !$0.isServed }
        // People edit this list by hand, so it can only add a doubt. Each object has to dispel the others.
        let stored = definition["status"]?.texts("storedVersions") ?? []
        if let hidden = unserved.first(where: { stored.contains($0.name) }) {
            throw ResourceRefusal(
                message: "skipped, because objects may be stored at \(Excerpt.of(hidden.name)), which is not served, "
                    + "and a write could remove their fields; serve that version during the rewrite")
        }
        self.init(
            version: chosen.name, earlierVersions: earlier.filter(\.isServed).map(\.name),
            hiddenVersions: unserved.map(\.name))
    }

    /// Plans from the discovery document of the resource's version, which every user may read. It tells the storage
    /// version as a hash. Nil if that is none of the served versions.
    init?(for resource: APIResource, discovery: JSON) {
        let entry = discovery["resources"]?.elements.first { $0["name"]?.text == resource.plural }
        guard let kind = entry?["kind"]?.text, let hash = entry?["storageVersionHash"]?.text else { return nil }
        let storage = resource.servedVersions.first { version in
            let digest = SHA256.hash(data: Array("\(resource.group)/\(version)/\(kind)".utf8))
            return Data(digest.prefix(8)).base64EncodedString() == hash
        }
        guard let storage else { return nil }
        self.init(
            version: storage, earlierVersions: resource.servedVersions.filter { $0 != storage },
            hiddenVersions: nil)
    }
}
