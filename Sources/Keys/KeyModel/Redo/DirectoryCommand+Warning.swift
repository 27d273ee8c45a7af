extension DirectoryCommand {
    /// Describes a lost write that narrows, for a person who has no audit record of it.
    var warning: String { "\(ApprovalGate.date(header.proposedAt)) \(subject), by \(header.principal)" }

    private var subject: String {
        switch body {
        case .putPolicy(let policy), .restorePolicy(let policy, _, _):
            "policy \(policy.name) of the federation was stored"
        case .deletePolicy(let name): "policy \(name) of the federation was deleted"
        case .setOperators: "the operators of the federation were set"
        case .removeNode(let number): "node number \(number) was removed"
        case .putRegion(let region): "region \(region.name) was stored"
        case .putPlacement(let placement): "the rule of placement \(placement.name) was changed"
        default: "the federation was changed"
        }
    }
}
