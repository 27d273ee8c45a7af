import Bytes
import Identity
import InMemoryTables
import KeyModel
import KeyReplication
import Testing

@Suite("Approvals of resources")
struct ResourceApprovalTests {
    private static let key = ApproverKey()
    static let setApprovers = KeyCommand.Body.access(
        .setApprovers(
            ApproverSet(
                members: [Approver(principal: "spiffe://d/bob", publicKey: key.publicKey)], required: 1,
                cluster: [UInt8](repeating: 7, count: 16), group: 2)))

    /// The vote of the approver that `setApprovers` names.
    static func approval(of request: ApprovalRequest) throws -> ApprovalVote {
        ApprovalVote(publicKey: key.publicKey, approves: true, signature: try key.sign(request.text, approving: true))
    }

    private let group: RestoreFixture
    private let id = ResourceKind.sampleLogin.id("ci \"runner\"")

    init() throws {
        group = try RestoreFixture.withTenant()
        try group.accept([Self.setApprovers])
    }

    private func put(body: [UInt8], secret: UInt8) -> ResourceChange {
        .put(Resource(id, body: body, dataKey: dataKey(secret), expiresAt: Milliseconds.day), expectedGeneration: 0)
    }

    @Test func `approvers sign the kind, the name and the digest of the body, and not the wrap`() throws {
        #expect(try group.refusal(of: put(body: [1], secret: 1)) == .approvalPending)
        let request = try #require(group.view.approvalRequests.last)
        let lines = """
            change: create login "ci \\x22runner\\x22" of tenant acme
              body with SHA-256 \(Hexadecimal.encode(StoredBody(describing: [1]).digest))
              with a data key
              expires 1970-01-02T00:00:00Z

            """
        #expect(request.text.hasSuffix(lines))
        let signature = try Self.key.sign(request.text, approving: true)
        let vote = ApprovalVote(publicKey: Self.key.publicKey, approves: true, signature: signature)
        try group.accept([.access(.vote(request: request.id, vote))])
        #expect(try group.refusal(of: put(body: [2], secret: 1)) == .approvalPending)
        #expect(try group.refusal(of: put(body: [1], secret: 2)) == nil)
        try group.delete(id)
        #expect(try group.refusal(of: put(body: [1], secret: 2)) == .approvalPending)
    }

    @Test func `a guarded put cannot hide behind other changes, and a refused one opens no request`() throws {
        let token = ResourceChange.put(Resource(ResourceKind.sampleToken.id()), expectedGeneration: 0)
        #expect(try group.refusal(of: .put(Resource(id), expectedGeneration: 5)) == .resourceChanged)
        #expect(group.view.approvalRequests == [])
        #expect(try group.refusal(of: token, put(body: [], secret: 1)) == .approvalPending)
        #expect(group.view.approvalRequests.last?.summary.hasPrefix("create login") == true)
        #expect(group.view.image().resources == [])
    }

    @Test func `approvers are told that the restore of a tenant brings resources back`() throws {
        let partial = PartialRestore(backup: "b", tenant: RestoreFixture.name.tenant, key: nil)
        #expect(try group.refusal(ofStep: .beginPartial(partial)) == .approvalPending)
        #expect(group.view.approvalRequests.last?.text.contains("missing resources return") == true)
    }
}
