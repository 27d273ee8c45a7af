import Bytes
package import KeyModel

/// A write to resources. Its record begins with `changed`, and has a further clause for each put and each deletion.
package enum ResourceEffect: Hashable, Sendable {
    /// What a record shows of a resource that was put.
    package struct Put: Hashable, Sendable {
        /// The name of the resource's kind.
        package var kind: String
        package var path: String
        package var bodyDigest: [UInt8]
        package var storedBodyDigest: [UInt8]?
        package var hasDataKey = false
        /// In whole seconds since 1970.
        package var expiry: Int64?

        package init(kind: String, path: String, bodyDigest: [UInt8]) {
            self.kind = kind
            self.path = path
            self.bodyDigest = bodyDigest
        }
    }

    case changed(ResourceSummary)
    case put(Put)
    case deleted(kind: String, path: String, generation: UInt64)
    /// The start of a put or a deletion at which the record was cut.
    case cutShort(isPut: Bool, kind: String, rest: UnparsedText)

    // Calls that found nothing to write
    case noMountToRemove(path: String)
    case noLeaseToRevoke
    case noWorkToConfirm

    /// Nil for a change that readers cannot see. `digest` is SHA-256.
    package init?(_ change: ResourceChange, kinds catalog: ResourceCatalog, digest: ([UInt8]) -> [UInt8]) {
        let kind = catalog.kind(change.id.kind)?.name ?? change.id.kind.description
        switch change {
        case .put(let resource, _):
            var put = Put(kind: kind, path: change.id.path, bodyDigest: digest(resource.body))
            put.storedBodyDigest = resource.storedBody?.digest
            put.hasDataKey = resource.dataKey != nil
            put.expiry = resource.expiresAt.map { max($0, 0) / 1000 }
            self = .put(put)
        case .delete(_, let generation) where generation != 0:
            self = .deleted(kind: kind, path: change.id.path, generation: generation)
        case .delete, .require, .putPart: return nil
        }
    }
}

/// A put or a deletion in a record, as far as even a cut one tells it.
package struct ResourceWrite: Hashable, Sendable {
    package let isPut: Bool
    /// The name of the resource's kind.
    package let kind: String
}

extension AuditEffect {
    /// Nil unless the effect is that of a write to resources.
    package var resourceSummary: ResourceSummary? {
        guard case .resource(.changed(let summary)) = lead else { return nil }
        return summary
    }

    /// Nil unless this clause is a put or a deletion.
    package var resourceWrite: ResourceWrite? {
        guard case .resource(let effect) = self else { return nil }
        return switch effect {
        case .changed, .noMountToRemove, .noLeaseToRevoke, .noWorkToConfirm: nil
        case .put(let put): ResourceWrite(isPut: true, kind: put.kind)
        case .deleted(let kind, _, _): ResourceWrite(isPut: false, kind: kind)
        case .cutShort(let isPut, let kind, _): ResourceWrite(isPut: isPut, kind: kind)
        }
    }

    /// Whether the clauses list deletions of resources, and no put.
    var onlyDeletesResources: Bool {
        let writes = clauses.compactMap(\.resourceWrite)
        return !writes.isEmpty && !writes.contains(where: \.isPut)
    }

    /// The deletions that a write to resources lists. Those of unknown kinds are left out.
    package func deletions(kinds catalog: ResourceCatalog) -> [RepeatedChange] {
        guard resourceSummary != nil else { return [] }
        return clauses.compactMap { clause in
            guard case .resource(.deleted(let name, let path, let generation)) = clause,
                let kind = catalog.kind(named: name), let id = ResourceID(kind: kind.number, path: path)
            else { return nil }
            return .deleteResource(id, generation: generation)
        }
    }
}

extension ResourceEffect: EffectArea {
    var text: String {
        switch self {
        case .changed(let summary): Self.prefix + summary.text
        case .put(let put): put.text
        case .deleted(let kind, let path, let generation): "delete \(kind) \(path) at generation \(generation)"
        case .cutShort(let isPut, let kind, let rest): "\(isPut ? "put" : "delete") \(kind)\(rest.text)"
        case .noMountToRemove(let path): "no mount \(path) to remove"
        case .noLeaseToRevoke: "no lease to revoke"
        case .noWorkToConfirm: "no work to confirm"
        }
    }

    static let forms: [Form] = ofSummaries + ofWrites + fixed([.noLeaseToRevoke, .noWorkToConfirm])

    private static let prefix = "resource change: "

    private static let ofSummaries: [Form] = ResourceSummary.forms.map { $0.map(after: prefix, Self.changed) }

    private static let ofWrites: [Form] = [
        Form("no mount * to remove") { .noMountToRemove(path: $0[0]) },
        Form("put % %, body with *") { .put(Put(kind: $0[0], path: $0[1], items: $0.items)) },
        Form("delete % % at generation #") { .deleted(kind: $0[0], path: $0[1], generation: $0.number(2)) },
        Form("put *", ending: .mayBeCut) { cutShort(isPut: true, at: $0[0]) },
        Form("delete *", ending: .mayBeCut) { cutShort(isPut: false, at: $0[0]) },
    ]

    private static func cutShort(isPut: Bool, at text: String) -> Self {
        let kind = text.prefix { $0 != " " }
        return .cutShort(isPut: isPut, kind: String(kind), rest: UnparsedText(String(text[kind.endIndex...])))
    }
}

extension ResourceEffect.Put {
    fileprivate var text: String {
        EffectText.present([
            "put \(kind) \(path)", "body with SHA-256 \(EffectText.hex(bodyDigest))",
            storedBodyDigest.map { "stored body with SHA-256 \(EffectText.hex($0))" },
            hasDataKey ? "with a data key" : nil, expiry.map { "expires \(EffectText.date(seconds: $0))" },
        ])
    }

    fileprivate init(kind: String, path: String, items: ClauseItems) {
        let digest = { (label: String) in items.word(after: label).flatMap { Hexadecimal.decode($0) } }
        self.init(kind: kind, path: path, bodyDigest: digest("body with SHA-256") ?? [])
        storedBodyDigest = digest("stored body with SHA-256")
        hasDataKey = items.has("with a data key")
        expiry = items.word(after: "expires").map { EffectText.time(of: $0) / 1000 }
    }
}
