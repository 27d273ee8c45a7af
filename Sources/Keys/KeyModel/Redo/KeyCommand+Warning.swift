extension KeyCommand {
    /// Describes a lost write that narrows, for a person who has no audit record of it.
    package var warning: String {
        "\(ApprovalGate.date(header.proposedAt)) \(body.subject), by \(header.principal)"
    }
}

extension KeyCommand.Body {
    fileprivate var subject: String {
        switch self {
        case .putPolicy(let policy): "policy \(policy.name) was stored"
        case .deletePolicy(let name): "policy \(name) was deleted"
        case .setTags(let name, _), .changeTags(let name, _): "the tags of \(name) were changed"
        case .lifecycle(.setFloor(let name, let floor)): "the floor of \(name) was set to \(floor)"
        case .lifecycle(.changeState(let name, _, .cancelDestruction)), .lifecycle(.cancelAndDisable(let name)):
            "a destruction in \(name) was cancelled"
        case .object(.setDate(let name, let kind, let date)):
            "the \(kind.rawValue) of \(name) was set to \(ApprovalGate.date(date))"
        case .lifecycle(.configure): "the audit retention was set"
        case .access(.setApprovers): "the approvers were set"
        case .access(.setLimit), .access(.removeLimit): "a limit was changed"
        case .access(.vote): "a request for approval was rejected"
        case .backup(.setCustodians), .backup(.setDestination): "the settings of backups were changed"
        case .backup(.history(.redo)): "lost writes with warnings were repeated"
        case .secret(let command): "secret \(command.resourceID.path) was deleted or configured"
        case .transit(let command): "transit key \(command.key) was changed"
        case .publication(.unsubscribe(let name, _, _)): "subscription \(name) was removed"
        case .publication(.recordDelivery(let delivery)): "key \(delivery.key) was delivered to \(delivery.partner)"
        case .publication(let command): "a publication of \(command.keyName?.description ?? "a key") was changed"
        case .resources(let changes): "\(Self.names(of: changes)) changed"
        default: "\(keyName?.description ?? "the placement") was changed"
        }
    }

    private static func names(of changes: [ResourceChange]) -> String {
        let written = changes.filter { if case .require = $0 { false } else { true } }.prefix(3).map(\.id)
        return written.map { "\(ResourceCatalog.shipped.kind($0.kind)?.name ?? "resource") \($0.path)" }
            .joined(separator: ", ")
    }
}
