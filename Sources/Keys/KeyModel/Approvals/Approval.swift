import Bytes

/// A person who signs approvals.
package struct Approver: Hashable, Sendable {
    /// SPIFFE id. Requests made under it are the approver's own.
    package let principal: String
    /// An uncompressed point of P-256, so that one key has one encoding.
    package let publicKey: [UInt8]

    package init(principal: String, publicKey: [UInt8]) {
        self.principal = principal
        self.publicKey = publicKey
    }
}

/// The N approvers of a placement, and the M of them that a request needs.
package struct ApproverSet: Hashable, Sendable {
    package static let most = 16

    package var members: [Approver]
    package var required: UInt32
    /// The cluster's id. With `group` it keeps signatures from counting in another placement of the same name.
    package var cluster: [UInt8]
    package var group: UInt64
    /// Counts the changes from 1; set when the set is stored.
    package var version: UInt64 = 0

    package init(members: [Approver] = [], required: UInt32 = 0, cluster: [UInt8] = [], group: UInt64 = 0) {
        self.members = members
        self.required = required
        self.cluster = cluster
        self.group = group
    }

    package var isEmpty: Bool { members.isEmpty }

    /// How many approvers may approve a request of this principal.
    func eligibleCount(for requester: String) -> Int { members.count { $0.principal != requester } }

    func check(with verifier: any ApprovalVerifier) throws(Refusal) {
        guard members.count <= Self.most, required <= members.count, isEmpty || required > 0 else {
            throw Refusal(.approverCount, .count(Self.most))
        }
        for (position, member) in members.enumerated() {
            try PrincipalPattern.checkExact(member.principal)
            guard verifier.isPublicKey(member.publicKey) else {
                throw Refusal(.malformedApproverKey, .name(member.principal))
            }
            for other in members[..<position]
            where other.principal == member.principal || other.publicKey == member.publicKey {
                throw Refusal(.duplicateApprover, .name(member.principal))
            }
        }
    }
}

/// An approver's signed answer to a request.
package struct ApprovalVote: Hashable, Sendable {
    package let publicKey: [UInt8]
    package let approves: Bool
    /// ECDSA with SHA-256 over `message`: r and s, 32 bytes each.
    package let signature: [UInt8]

    package init(publicKey: [UInt8], approves: Bool, signature: [UInt8]) {
        self.publicKey = publicKey
        self.approves = approves
        self.signature = signature
    }

    /// What is signed for the request with this id.
    package func message(about request: [UInt8]) -> [UInt8] {
        Array("claviger-approval-v1 \(approves ? "approve" : "reject") \(Hexadecimal.encode(request))".utf8)
    }
}

/// A command that waits for approvals. Its requester repeats the command once it has them.
package struct ApprovalRequest: Hashable, Sendable {
    /// What the votes come to.
    package enum State: String, Hashable, Sendable { case pending, approved, rejected }

    package static let most = 64
    package static let maximumPerRequester = 16
    package static let longestText = 128 * 1024
    package static let lifetime = Milliseconds.day
    /// How far ahead the clock of the node that opened a request may be.
    private static let clockTolerance = Milliseconds.hour

    /// SHA-256 of `text`.
    package var id: [UInt8] = []
    /// The log index that opened the request. No proposer can choose it, so no signature fits a second request.
    package var nonce: UInt64 = 0
    /// What approvers read and sign.
    package var text = ""
    /// The change in one line.
    package var summary = ""
    package var requester = ""
    /// Digest of the command, its requester and its description, by which a repetition finds the request.
    package var commandDigest: [UInt8] = []
    /// By the proposer's clock, in milliseconds since 1970.
    package var openedAt: Int64 = 0
    /// The log's clock at that entry.
    package var logClock: Int64 = 0
    /// How many rejections end the request.
    package var rejectionsNeeded: UInt32 = 1
    package var votes: [ApprovalVote] = []

    package init() {}

    package var expiresAt: Int64 { min(openedAt, .max - Self.lifetime) + Self.lifetime }

    /// Whether the request counts at a node's time. One from the future does not: a clock that jumped would leave
    /// requests that never expire.
    package func isOpen(at time: Int64) -> Bool {
        time < expiresAt && max(openedAt, 0) - Self.clockTolerance <= time
    }

    /// What the votes come to under the approvers in force.
    package func state(under approvers: ApproverSet) -> State {
        if votes.count(where: { !$0.approves }) >= rejectionsNeeded { return .rejected }
        return votes.count(where: \.approves) >= approvers.required ? .approved : .pending
    }

    /// The approvers who have approved, or rejected.
    package func voters(approving: Bool, among approvers: ApproverSet) -> [String] {
        approvers.members.filter { member in
            votes.contains { $0.approves == approving && $0.publicKey == member.publicKey }
        }.map(\.principal)
    }
}

/// The cryptography and the encoding that approvals need in apply. All of it is deterministic.
package protocol ApprovalVerifier: Sendable {
    func encode(_ command: KeyCommand) -> [UInt8]
    /// SHA-256.
    func digest(_ bytes: [UInt8]) -> [UInt8]
    func isPublicKey(_ bytes: [UInt8]) -> Bool
    func isValid(_ signature: [UInt8], of message: [UInt8], by publicKey: [UInt8]) -> Bool
}
