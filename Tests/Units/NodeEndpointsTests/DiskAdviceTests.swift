import KeyModel
import NodeEndpoints
import Testing

@Suite struct DiskAdviceTests {
    @Test(arguments: [KMSError.Reason.nodeFenced(node: "n", canReturn: false), .epochKeyLost, .nonVoterLacksEpochKey])
    func `a refusal that gives a disk up names the way to its keys`(reason: KMSError.Reason) {
        let message = KMSError(reason: reason, "refused").nativeMessage
        #expect(message.contains("only copy of a key") && message.contains("another node with '--salvage OLD'"))
    }
}
