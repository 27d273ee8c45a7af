import Bytes
import InMemoryTables
import KeyModel
import KeyReplication

/// Commands and rows of approvals, grants and limits.
enum AccessDecoders {
    static let all = [
        guardedCommand, KeyDecoders.row("approval-row") { _ in try prepared.get().approvalRequests() },
        KeyDecoders.row("grant-row") { _ in [grant, KeyDetailDecoders.grant] },
    ]

    private static let header = CommandHeader(proposedAt: 2_000, principal: "spiffe://claviger.local/operator/ann")
    /// The generator of P-256.
    private static let publicKey =
        Hexadecimal.decode(
            "046b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296"
                + "4fe342e2fe1a7f9b8ee7eb4a7c0f9e162bce33576b315ececbb6406837bf51f5") ?? []

    private static var grant: Grant {
        var grant = Grant(
            principal: "spiffe://d/till", actions: [.decrypt], context: [.init(key: "k", value: "v")], expiresAt: 9_000)
        (grant.id, grant.issuer) = ("g", header.principal)
        return grant
    }

    /// Any command, applied to a placement with approvers and open requests.
    private static let guardedCommand = FuzzedDecoder(
        "guarded-command", from: "the log", shape: .protobuf, isCanonical: true,
        seeds: {
            let vote = ApprovalVote(publicKey: publicKey, approves: true, signature: .init(repeating: 1, count: 64))
            let votes = try prepared.get().approvalRequests().prefix(1).map {
                KeyCommand(.access(.vote(request: $0.id, vote)), header: header)
            }
            return try (commands() + votes).map(KeyCommandCodec.encode)
        }, decode: { try KeyCommandCodec.decode($0) }, encode: KeyCommandCodec.encode,
        and: { command in
            let before = try prepared.get()
            var table = before
            _ = KeyStateMachine.apply(command, at: (3, 1000), to: &table, verifier: P256ApprovalVerifier())
            guard table.approvers() == before.approvers(), table.policies() == before.policies(),
                table.approvalRequests().allSatisfy(\.votes.isEmpty)
            else { throw FuzzFinding("rights or votes changed without a signature") }
            for request in table.approvalRequests() {
                guard request.text.utf8.allSatisfy({ $0 == 0x0a || (0x20...0x7e).contains($0) }) else {
                    throw FuzzFinding("the text of a request is not printable")
                }
            }
        })

    private static func commands() throws -> [KeyCommand] {
        let samples = try KeySamples()
        let name = samples.name
        let approvers = ApproverSet(
            members: [Approver(principal: "spiffe://d/bob", publicKey: publicKey)], required: 1,
            cluster: .init(repeating: 7, count: 16), group: 2)
        let access: [AccessCommand] = [
            .setApprovers(approvers), .createGrant(name, grant), .revokeGrant(name, id: "g"),
            .export(name, .first, recipient: .init(repeating: 1, count: 32)),
            .loosenRule(maxStaleness: 90_000, servePlaintextAt: ["EU"]),
            .setLimit(RateLimit(scope: .key, subject: "\(name)", rate: 5, burst: 9)),
            .removeLimit(.tenant, subject: ""), .releaseAudit(olderThan: 60_000),
        ]
        let others: [KeyCommand.Body] = [
            .putPolicy(samples.policy), .setTags(name, [KeyTag(key: "a", value: "1")]),
            .lifecycle(.configure(epochPeriod: 1, backupRetention: 0)),
            .lifecycle(.changeState(name, version: .first, .scheduleDestruction(wait: 1, evenIfUsed: true))),
        ]
        let bodies = [.raiseFeatureLevel(FeatureLevel.keyLifecycle)] + access.map(KeyCommand.Body.access) + others
        return bodies.map { KeyCommand($0, header: header) }
    }

    private static let prepared: Result<InMemoryKeyTable, any Error> = Result {
        var table = try KeyDecoders.prepared.get()
        for (index, command) in zip(UInt64(500)..., try commands()) {
            _ = KeyStateMachine.apply(command, at: (2, index), to: &table, verifier: P256ApprovalVerifier())
        }
        return table
    }
}
