import Administration
import ClientAPI
import Testing

@Suite("What is said about the keys of partners")
struct PartnerAdviceTests {
    private func row(inState state: String) -> SubscriptionRow {
        var subscription = Claviger_V1_Subscription()
        subscription.state = state
        return SubscriptionRow(subscription)
    }

    @Test func `a live subscription gets no warning`() throws {
        #expect(try row(inState: "live").warningAfterCreation() == nil)
    }

    @Test(arguments: ["waiting", "unpublished", "withheld", "lease ended", "a state of a later release"])
    func `a subscription whose copy may still come gets a warning`(state: String) throws {
        let warning = try row(inState: state).warningAfterCreation()

        #expect(warning?.hasPrefix("the subscription exists, but has no usable copy") == true)
    }

    @Test(arguments: ["superseded", "diverged", "revoked", "destroyed", "wiped", "key exists"])
    func `a subscription that will get no copy is a failure`(state: String) {
        #expect(throws: CommandFailure.self) { try row(inState: state).warningAfterCreation() }
    }

    @Test(arguments: [("bank", [1], 1), ("bank", [1, 2], 0), ("shop", [], 0)] as [(String, [UInt32], Int)])
    func `a removed partner is named while it has not wiped every version`(partner: String, wiped: [UInt32], count: Int)
    {
        var publication = Claviger_V1_Publication()
        publication.partner = partner
        publication.delivered = [1, 2]
        publication.declaredWipes = wiped
        let warnings = PartnerRemoval.warnings(about: "bank", in: "eu", publications: [publication], subscriptions: [])

        #expect(warnings.count == count)
    }
}
