import ClientAPI
import KeyModel
import NodeEndpoints
import Sovereignty
import Testing
import UnaryGRPC

@Suite("Reasons on the wire")
struct ReasonNameTests {
    @Test func `each reason reaches a client under its pinned name and code, whatever the message says`() throws {
        for line in try PinnedReasons.lines() {
            let error = ClientError(KMSError(reason: line.sample, "reworded").grpcStatus)
            #expect(error.reason == line.name)
            #expect(error.code.rawValue == line.code.rawValue, "\(line.name)")
        }
    }

    @Test func `no two reasons share a name`() throws {
        let refused = Refusal.Reason.allCases.map { KMSError.Reason.refused(Refusal($0)) }
        let reasons = try PinnedReasons.lines().map(\.sample) + refused
        let names = reasons.compactMap(\.nameForCallers) + [ReasonName.unknownMethod, ReasonName.unknownPlacement]
        #expect(Set(names).count == reasons.count + 2)
    }

    @Test func `a refusal of a state machine keeps its name`() {
        for reason in Refusal.Reason.allCases {
            let expected = PinnedReasons.namedRefusals[reason] ?? "refused.\(reason)"
            #expect(ClientError(KMSError(Refusal(reason)).grpcStatus).reason == expected)
        }
        #expect(KMSError(Refusal(.keyExists)).reason?.nameForCallers == "refused.keyExists")
    }

    @Test func `all rejected ciphertexts get the same answer`() {
        let plain = KMSError(.ciphertextRejected, "no").grpcStatus
        for reason in [KMSError.Reason.keyOfCiphertextUnknown, .otherKeyExpected] {
            let status = KMSError(reason: reason, "no").grpcStatus
            #expect(status.metadata == plain.metadata && status.message == plain.message)
        }
    }

    @Test func `the names by which clients decide are those that nodes send`() {
        let sent: [String: KMSError.Reason] = [
            ReasonName.approvalPending: .approvalPending([]),
            ReasonName.differentBindingExists: .differentBindingExists,
            ReasonName.malformedKeyName: .refused(Refusal(.malformedKeyName)),
            ReasonName.placementNotFound: .notFound(.placement),
            ReasonName.plaintextServedAt: .plaintextServedAt(endpoints: []),
            ReasonName.topologyUnreadable: .topologyUnreadable,
            ReasonName.upgradeRequired: .upgradeRequired,
        ]
        for (name, reason) in sent { #expect(reason.nameForCallers == name) }
    }

    @Test func `a client learns the request for approval without the message`() throws {
        let placement = try PlacementName("eu")
        let refusal = Refusal(.approvalPending, .id([10, 27]), .count(0), .number(2), .placement(placement))
        var status = KMSError(refusal).grpcStatus
        status.message = "reworded"
        #expect(ClientError(status).approval == AwaitedApproval(placement: "eu", request: "0a1b"))
    }

    @Test func `the message of a release stands for its reason`() throws {
        for line in ReleasedRefusals.lines.split(separator: "\n") {
            let parts = line.split(separator: " | ").map(String.init)
            try #require(parts.count == 3, "\(line)")
            let error = ClientError(GRPCStatus(.unknown, parts[2], metadata: [ErrorMetadata.code: parts[1]]))
            #expect(error.reason ?? "none" == parts[0], "\(line)")
            let request = AwaitedApproval(placement: "eu", request: "0a1b")
            #expect(error.approval == (error.code == .approvalRequired ? request : nil), "\(line)")
            let refusedWord: String? = parts[0] == "none" ? "secrets" : nil
            #expect(error.wordRefusedInPolicy(among: ["secrets"]) == refusedWord, "\(line)")

            let underOtherCode = GRPCStatus(.unknown, parts[2], metadata: [ErrorMetadata.code: "corruption"])
            #expect(ClientError(underOtherCode).reason == nil, "\(line)")
        }
    }

    @Test func `a message is not read if the node has sent a reason`() {
        let error = KMSError(reason: .servedAt(endpoints: []), "plaintext of placement eu is not served")
        #expect(ClientError(error.grpcStatus).reason == "servedAt")
    }
}
