import InMemoryTables
import KeyModel
import Testing

/// Older programs halt on a word that they do not know, so the words of each released level are fixed.
@Suite("The feature levels of actions")
struct ActionLevelTests {
    private static let first = """
        encrypt decrypt createKey describeKey listKeys rotateKey disableKey enableKey tagKey putPolicy getPolicy \
        explainPolicy applyTopology readCluster manageNodes transferLeadership
        """
    private static let keyLifecycle = """
        sign verify generateMac verifyMac deriveSharedSecret encapsulate decapsulate getPublicKey generateDataKey \
        generateDataKeyWithoutPlaintext generateDataKeyPair generateDataKeyPairWithoutPlaintext generateRandom \
        reEncryptFrom reEncryptTo asymmetricEncrypt asymmetricDecrypt importKey exportKey deactivateKey compromiseKey \
        setKeyFloor setRotation getKeyUsage scheduleDestruction cancelDestruction destroyKey manageEpochs \
        describeEpochs createGrant revokeGrant listGrants setLimit listLimits setApprovers approve listApprovals \
        manageBackups createBackup describeBackups restoreBackup recoverPlacement readAudit pruneAudit createReport
        """

    private func refusal(of actions: [ActionSelector], atLevel level: UInt32) throws -> Refusal.Reason? {
        var fixture = KeyFixture()
        _ = fixture.apply(.raiseFeatureLevel(level))
        let statement = PolicyStatement(
            id: "s", effect: .allow, principals: [try PrincipalPattern(parsing: "spiffe://d/w")], actions: actions)
        let command = KeyCommand(
            .putPolicy(Policy(name: "p", statements: [statement])), header: CommandHeader(proposedAt: 1, principal: "p")
        )
        let outcome = KeyStateMachine.apply(command, at: (1, 99), to: &fixture.table)
        guard case .rejected(.coded(let refusal)) = outcome else { return nil }
        return refusal.reason
    }

    @Test func `the released levels have the actions of their releases`() {
        let words = { (level: UInt32) in
            Set(Action.allCases.filter { $0.featureLevel == level }.map { $0.rawValue[...] })
        }
        #expect(words(1) == Set(Self.first.split(separator: " ")))
        #expect(words(2).isEmpty && words(3).isEmpty)
        #expect(words(4) == Set(Self.keyLifecycle.split(separator: " ")))
    }

    @Test(arguments: 1...FeatureLevel.highest) func `a policy names an action from its level on`(level: UInt32) throws {
        for action in Action.decidedByPolicies {
            let expected: Refusal.Reason? = action.featureLevel > level ? .upgradeNotFinished : nil
            #expect(try refusal(of: [.action(action)], atLevel: level) == expected, "\(action)")
        }
        #expect(try refusal(of: [.group(.destroy)], atLevel: level) == (level < 4 ? .upgradeNotFinished : nil))
    }

    @Test func `a list of actions is as long as the releases of its level allow`() throws {
        let list = { (count: Int) in [ActionSelector](repeating: .action(.encrypt), count: count) }
        #expect(try refusal(of: list(20), atLevel: 1) == nil)
        #expect(try refusal(of: list(21), atLevel: 1) == .upgradeNotFinished)
        #expect(try refusal(of: list(66), atLevel: 4) == nil)
        #expect(try refusal(of: list(67), atLevel: 4) == .invalidStatement)
    }
}
