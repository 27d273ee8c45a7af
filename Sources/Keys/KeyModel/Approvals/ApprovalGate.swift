import Bytes

/// Holds back commands that need approval, and counts the votes. It runs in apply, so each replica decides for itself.
struct ApprovalGate {
    let command: KeyCommand
    let index: UInt64
    /// The log's clock.
    let now: Int64
    let injectedVerifier: (any ApprovalVerifier)?

    var verifier: any ApprovalVerifier {
        get throws(Refusal) {
            guard let injectedVerifier else { throw Refusal(.approvalsUnverifiable) }
            return injectedVerifier
        }
    }

    /// The approval that the command uses up; nil if it needs none. Throws `approvalRequired` while it lacks one, and
    /// opens a request if there is none.
    func admit<Table: KeyTable>(in table: inout Table) throws(Refusal) -> ApprovalRequest? {
        let approvers = table.approvers()
        guard !approvers.isEmpty, let change = try describeChange(in: &table) else { return nil }
        let placement = try KeyStateMachine.placement(of: &table).placement.name
        var timeless = command.withoutWrap
        timeless.header.proposedAt = 0
        timeless.header.idempotency = nil
        timeless.header.auditRecord = []
        timeless.header.expectedKey = nil
        let digest = try verifier.digest(
            verifier.digest(verifier.encode(timeless)) + change.joined(separator: "\n").utf8)
        let request: ApprovalRequest
        if let present = table.approvalRequests().first(where: { $0.commandDigest == digest && isOpen($0) }) {
            request = present
        } else {
            request = try makeRequest(for: change, digest: digest, in: placement, approvers)
            try makeRoom(in: &table, approvers)
            table.put(request)
        }
        switch request.state(under: approvers) {
        case .approved: return request
        case .pending:
            throw Refusal(
                .approvalPending, .id(request.id), .count(request.votes.count(where: \.approves)),
                .number(UInt64(approvers.required)), .placement(placement))
        case .rejected:
            table.remove(request)
            let names = request.voters(approving: false, among: approvers)
            throw Refusal(.approvalRejected, .id(request.id), .names(names))
        }
    }

    func count<Table: KeyTable>(_ vote: ApprovalVote, on id: [UInt8], in table: inout Table) throws(Refusal) {
        let approvers = table.approvers()
        guard var request = table.approvalRequests().first(where: { $0.id == id && isOpen($0) }) else {
            throw Refusal(.noSuchApprovalRequest)
        }
        guard let approver = approvers.members.first(where: { $0.publicKey == vote.publicKey }) else {
            throw Refusal(.unknownApprover)
        }
        guard try verifier.isValid(vote.signature, of: vote.message(about: id), by: approver.publicKey) else {
            throw Refusal(.invalidApprovalSignature)
        }
        if approver.principal == request.requester {
            guard !vote.approves else { throw Refusal(.selfApproval) }
            request.rejectionsNeeded = 1
        }
        // A rejection is final, or a replay of the same approver's earlier approval would undo it.
        let hasRejected = request.votes.contains { $0.publicKey == vote.publicKey && !$0.approves }
        if vote.approves, hasRejected || request.state(under: approvers) == .rejected {
            throw Refusal(.rejectionIsFinal)
        }
        request.votes.removeAll { $0.publicKey == vote.publicKey }
        request.votes.append(vote)
        table.put(request)
    }

    /// Both clocks end a request: the log's stands still after a node's clock has jumped ahead, and a proposer can
    /// backdate its own.
    private func isOpen(_ request: ApprovalRequest) -> Bool {
        request.isOpen(at: command.header.proposedAt) && now - ApprovalRequest.lifetime < request.logClock
    }

    private func makeRequest(
        for change: [String], digest: [UInt8], in placement: PlacementName, _ approvers: ApproverSet
    ) throws(Refusal) -> ApprovalRequest {
        var request = ApprovalRequest()
        request.requester = command.header.principal
        request.commandDigest = digest
        request.nonce = index
        request.openedAt = command.header.proposedAt
        request.logClock = now
        request.summary = change.first ?? ""
        let spare = approvers.eligibleCount(for: request.requester) - Int(approvers.required)
        guard spare >= 0 else {
            throw Refusal(.tooFewEligibleApprovers)
        }
        // No approver can veto their own removal.
        if case .access(.setApprovers) = command.body { request.rejectionsNeeded = UInt32(clamping: spare + 1) }
        request.text = """
            claviger approval request v1
            cluster: \(Hexadecimal.encode(approvers.cluster)), group \(approvers.group)
            placement: \(placement)
            approvers: version \(approvers.version), \(approvers.required) of \(approvers.members.count)
            requester: \(request.requester)
            nonce: \(index)
            expires: \(Self.date(request.expiresAt))
            command: \(Hexadecimal.encode(digest))
            change: \(change.joined(separator: "\n  "))

            """
        guard request.text.utf8.count <= ApprovalRequest.longestText else {
            throw Refusal(.changeTooLargeToApprove)
        }
        request.id = try verifier.digest(Array(request.text.utf8))
        return request
    }

    /// Drops expired requests, and rejected ones if the table is full.
    private func makeRoom<Table: KeyTable>(in table: inout Table, _ approvers: ApproverSet) throws(Refusal) {
        let all = table.approvalRequests()
        let waiting = all.filter { isOpen($0) && $0.state(under: approvers) != .rejected }
        guard waiting.count < ApprovalRequest.most,
            waiting.count(where: { $0.requester == command.header.principal }) < ApprovalRequest.maximumPerRequester
        else {
            throw Refusal(
                .tooManyApprovalRequests, .count(ApprovalRequest.most), .count(ApprovalRequest.maximumPerRequester))
        }
        let isFull = all.count >= ApprovalRequest.most
        for request in all where !isOpen(request) || isFull && request.state(under: approvers) == .rejected {
            table.remove(request)
        }
    }
}
