/// What outlasts the end of trust in a node, an authority, a custodian or a seal. No placement knows more than this.
extension Reach {
    static func abandoned(_ node: String) -> Remainder {
        Remainder(
            .node, node,
            withoutEnd: "node \(node) may not know that it is removed: if it runs, it serves until the maxStaleness of "
                + "its placements is over, and its disk has their keys until you destroy it")
    }

    static let formerAuthority = Remainder(
        .authority,
        withoutEnd: "each program accepts a removed authority until it has read a ca.pem without it: check the nodes "
            + "with `claviger ca status`")

    /// An empty name stands for whoever was a custodian.
    static func formerCustodian(_ principal: String) -> Remainder {
        let owner = principal.isEmpty ? "any custodian" : "custodian \(principal)"
        return Remainder(
            .custodian, principal,
            withoutEnd: "the former key of \(owner) opens its shares of earlier backups until those are wiped: see "
                + "`claviger backup status`")
    }

    static let formerSeals = Remainder(
        .seals,
        withoutEnd: "earlier copies of this node's disk still open with its former seals, without an end: destroy them")
}
