import HTTPClient
import KubernetesAPI
import StrictJSON

/// Asks the cluster what could change the objects of a resource when they are written.
final class WritePlanner {
    /// Kubernetes itself never changes these on an update. They are the most numerous, and the most confidential.
    private static let plainResources = ["secrets", "configmaps"]
    private static let mutatingResources = ["mutatingwebhookconfigurations", "mutatingadmissionpolicies"]
        .map { "\($0).admissionregistration.k8s.io" }
    /// The groups with a dot that Kubernetes serves itself. The list only matters if the cluster may not be asked.
    private static let builtInGroups = [
        "admissionregistration", "apiextensions", "apiregistration", "certificates", "coordination", "discovery",
        "events", "flowcontrol.apiserver", "internal.apiserver", "networking", "node", "rbac.authorization",
        "resource", "scheduling", "storage", "storagemigration",
    ].map { "\($0).k8s.io" }
    private static let advice = "grant the roles in topology/kubernetes/rewrite-rbac.yaml"

    /// All resources of the cluster.
    var discovered: [APIResource] = []
    /// Whether an API server has mutating webhooks or policies whose rules cannot be read.
    var hasUnlistedMutations = false
    private let client: APIClient
    private let notify: (String) -> Void
    private var hasToldOfAdmission = false

    init(client: APIClient, notify: @escaping (String) -> Void) {
        self.client = client
        self.notify = notify
    }

    /// Throws `ResourceRefusal` if no object of the resource can be written safely.
    func plan(for resource: APIResource) async throws -> WritePlan {
        if Self.plainResources.contains(resource.name) {
            return WritePlan(version: resource.version, needsDryRun: try await mayBeMutated(resource))
        }
        // Conversions between the versions of a built-in resource lose nothing.
        let builtIn = WritePlan(version: resource.version)
        guard resource.group.contains(".") else { return builtIn }
        let definition = try await self.definition(of: resource)
        if ![403, 404].contains(definition.code) {
            return try WritePlan(definition: Self.fields(of: definition, as: "its CustomResourceDefinition"))
        }
        if Self.builtInGroups.contains(resource.group) { return builtIn }
        if definition.code == 403 { return try await planWithoutDefinition(for: resource) }
        try await refuseExtensionServer(of: resource)
        return builtIn
    }

    /// Whether a resource that is no longer found has lost its definition. That goes only after the last object.
    func isDeleted(_ resource: APIResource) async throws -> Bool {
        guard resource.group.contains("."), !Self.builtInGroups.contains(resource.group) else { return false }
        return try await definition(of: resource).code == 404
    }

    private func definition(of resource: APIResource) async throws -> HTTPAnswer {
        let name = APIRequest.escaped(resource.name)
        return try await client.send(
            APIRequest(target: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/\(name)"))
    }

    private func planWithoutDefinition(for resource: APIResource) async throws -> WritePlan {
        let answer = try await client.send(APIRequest(target: resource.versionPath))
        guard let plan = WritePlan(for: resource, discovery: try Self.fields(of: answer, as: "its versions")) else {
            throw ResourceRefusal(
                message: "skipped, because no served version is known to be its storage version, and its "
                    + "CustomResourceDefinition may not be read; \(Self.advice)")
        }
        return plan
    }

    /// An extension server has a storage of its own, and nothing says that it obeys a dry run.
    private func refuseExtensionServer(of resource: APIResource) async throws {
        let name = APIRequest.escaped("\(resource.version).\(resource.group)")
        let answer = try await client.send(APIRequest(target: "/apis/apiregistration.k8s.io/v1/apiservices/\(name)"))
        guard try Self.fields(of: answer, as: "its APIService")["spec"]?["service"] != nil else { return }
        throw ResourceRefusal(
            message: "skipped, because an extension server stores it, to which the EncryptionConfiguration of the "
                + "API servers does not apply; leave it out")
    }

    /// Whether a mutating webhook or policy sees updates of the resource. In doubt it is true.
    private func mayBeMutated(_ resource: APIResource) async throws -> Bool {
        if hasUnlistedMutations { return true }
        for mutating in discovered where Self.mutatingResources.contains(mutating.name) {
            let answer = try await client.send(APIRequest(target: mutating.path))
            do {
                if Self.hasRule(for: resource, in: try answer.fields(as: mutating.plural)) { return true }
            } catch {
                if !hasToldOfAdmission {
                    notify("\(error). So whole objects are read and compared; to avoid that, \(Self.advice)")
                }
                hasToldOfAdmission = true
                return true
            }
        }
        return false
    }

    /// Whether a list of mutating webhook configurations or policies has a rule for updates of the resource.
    private static func hasRule(for resource: APIResource, in list: JSON) -> Bool {
        let ruleLists = (list["items"]?.elements ?? []).flatMap { item -> [JSON?] in
            let ofWebhooks = (item["webhooks"]?.elements ?? []).map { $0["rules"] }
            return ofWebhooks + [item["spec"]?["matchConstraints"]?["resourceRules"]]
        }
        return ruleLists.flatMap { $0?.elements ?? [] }.contains { rule in
            // The pattern `secrets/*` also matches the resource itself.
            func names(_ name: String, under field: String) -> Bool {
                rule.texts(field).contains { [name, "*", "\(name)/*", "*/*"].contains($0) }
            }
            return names("UPDATE", under: "operations") && names(resource.group, under: "apiGroups")
                && names(resource.plural, under: "resources")
        }
    }

    private static func fields(of answer: HTTPAnswer, as subject: String) throws(ResourceRefusal) -> JSON {
        do {
            return try answer.fields(as: subject)
        } catch {
            throw ResourceRefusal(message: "skipped, because \(error)" + (answer.code == 403 ? "; \(advice)" : ""))
        }
    }
}
