package import KeyModel

/// What a caller asks of a recovery.
package struct RecoveryRequest: Sendable {
    /// The name of the placement, which is empty for the directory.
    package var placement: String
    /// The last index that the caller was shown; nil to make the plan only.
    package var shownIndex: UInt64?
    package var approvals: [ApprovalVote] = []
    package var opening = Restoration.Opening()
    /// The subjects that a recovery of the directory revokes again.
    package var revocations: [String] = []
    /// The fenced node from which the directory is recovered, or an empty name.
    package var fencedNode = ""

    package init(placement: String) { self.placement = placement }

    var isFromFenced: Bool { !fencedNode.isEmpty }

    /// A fenced node goes on only where it is named. A node checks this before it authorizes the caller.
    package func check(fence: String?, at node: String) throws(KMSError) {
        guard !isFromFenced || fencedNode == node else {
            throw KMSError(.stale, "this is node \(node), not \(fencedNode)")
        }
        guard let fence else {
            guard !isFromFenced else { throw KMSError(reason: .recoverySourceNotFenced, "node \(node) is not fenced") }
            return
        }
        guard isFromFenced, placement.isEmpty else { throw KMSError(.stale, "node \(node) serves nothing (\(fence))") }
    }

    /// The date is in milliseconds since 1970.
    func repeatedRevocations(at date: Int64) -> [Revocation] {
        revocations.map { Revocation(subject: $0, reason: "repeated after a recovery", revokedAt: date) }
    }
}
