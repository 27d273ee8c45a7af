import Sovereignty

/// An entry of `resources` in an EncryptionConfiguration: `secrets`, `deployments.apps`, `*.`, `*.apps` or `*.*`.
struct ResourcePattern: Hashable, Sendable {
    /// An API server accepts any other name without a group too, and then encrypts nothing for it.
    private static let coreResources = [
        "configmaps", "endpoints", "events", "limitranges", "namespaces", "nodes", "persistentvolumeclaims",
        "persistentvolumes", "pods", "podtemplates", "replicationcontrollers", "resourcequotas", "secrets",
        "serviceaccounts", "services",
    ]

    let text: String
    private let resource: String
    /// Empty for the core group.
    private let group: String

    init(parsing text: String) throws(SetupError) {
        self.text = text
        resource = String(text.prefix { $0 != "." })
        group = String(text.dropFirst(resource.count + 1))
        if let problem { throw SetupError("the resource '\(text)' \(problem)") }
    }

    /// Whether every object of `other` is also one of this pattern.
    func covers(_ other: ResourcePattern) -> Bool {
        group == "*" || group == other.group && (resource == "*" || resource == other.resource)
    }

    var coversSecrets: Bool { group == "*" || group.isEmpty && ["*", "secrets"].contains(resource) }

    private var problem: String? {
        if text == "*." || text == "*.*" { return nil }
        if text == "*" { return "has no group; write '*.' for the core group, or '*.*' for all resources" }
        if group == "*" { return "cannot have '*' as its group; name each group" }
        let labels = group.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
        let hasValidGroup = !text.contains(".") || group.utf8.count <= 253 && labels.allSatisfy(NameRules.isName)
        guard resource == "*" || NameRules.isName(resource), hasValidGroup else {
            return "is not a plural in lower case with an optional group, such as secrets or deployments.apps"
        }
        if group == "events.k8s.io" { return "is stored in the core group; write 'events'" }
        if group == "extensions" { return "is of a group that Kubernetes has removed; name its present group" }
        guard group.isEmpty, !Self.coreResources.contains(resource) else { return nil }
        return "is not in the core group, so nothing would be encrypted; add its group, as in deployments.apps, or "
            + "use one of \(Self.coreResources.joined(separator: ", "))"
    }
}
