package import KeyModel

/// The binding of a KMIP caller, as the access report shows it.
package struct ReportedBinding: Sendable {
    let name: String
    package let binding: KMIPBinding
    let createdAt: Int64

    package init(_ binding: KMIPBinding, named name: String, createdAt: Int64) {
        self.binding = binding
        self.name = name
        self.createdAt = createdAt
    }
}

extension Assessment {
    var kmipBindings: Report.Table {
        Report.Table(
            "kmipBindings", ["tenant", "binding", "subject", "keyMaterial", "jurisdictions", "created", "issuer"],
            note: "Policies name a client with a pinned key kmip/PLACEMENT/BINDING. The jurisdictions are the word of "
                + "whoever made the binding.", of: source.bindings.filter { isReported($0.binding.tenant) }
        ) {
            [
                .text($0.binding.tenant.rawValue), .text($0.name), .text($0.binding.subject),
                .text($0.binding.isReleasable ? "releasable" : "held"), .list($0.binding.jurisdictions),
                .date($0.createdAt), .text($0.binding.issuer),
            ]
        }
    }
}
