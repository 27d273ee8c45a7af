import Compliance
import KeyModel
import Sovereignty
import Testing
import YAMLGuard

struct CheckTests {
    private func failing(_ change: (inout PlacementState) -> Void) throws -> [Check] {
        var state = try Sample.state()
        change(&state)
        let found = state.findings(at: Sample.now)
        return Check.allCases.filter { found[$0] > 0 }
    }

    @Test func `each departure of a placement is found by its own check`() throws {
        let (now, day) = (Sample.now, Sample.day)
        #expect(try failing { _ in } == [])
        #expect(try failing { $0.holders[2] = Sample.holder(3, in: "c", under: "US") } == [.holderOutside])
        #expect(try failing { $0.holders[2] = Sample.holder(3, in: "us") } == [.holderOutside])
        #expect(try failing { $0.holders[2] = Sample.holder(3, in: "a") } == [.regionHasMajority])
        #expect(try failing { $0.record.placement.survive = .cloud } == [.cloudHasMajority])
        let crowded = try failing { state in
            state.record.placement.survive = .cloud
            state.holders[2] = Sample.holder(3, in: "a")
        }
        #expect(crowded == [.regionHasMajority, .cloudHasMajority])
        #expect(try failing { $0.holders.removeLast() } == [.tooFewHolders])
        #expect(try failing { $0.epochs[0].receipts.removeLast() } == [.epochKeyMissing])
        #expect(
            try failing { $0.epochs[0].receipts.append(.init(replica: 9, region: "us", digest: [])) } == [
                .epochKeyOutside
            ])
        #expect(try failing { $0.epochs[0].activatedAt = now - 2 * day } == [.turnoverOverdue])
        #expect(try failing { ($0.epochs[0].activatedAt, $0.featureLevel) = (1, FeatureLevel.first) } == [])
        #expect(try failing { $0.backup.lastBackupAt = now - 2 * day } == [.backupOverdue])
        #expect(try failing { ($0.backup.lastBackupAt, $0.backup.interval) = (0, 0) } == [])
        #expect(try failing { $0.escrows[0].wipeAfter -= 1 } == [.sharesNotWiped])
        #expect(try failing { ($0.escrows[0].wipeAfter, $0.escrows[0].shares[0].confirmedAt) = (1, 2) } == [])
        let abroad = BackupDestination(location: "s3://x", jurisdictions: ["EU", "US"], signedBy: "", signedAt: 0)
        #expect(try failing { $0.backup.destinations.append(abroad) } == [.destinationOutside])
    }

    @Test func `a non-voter counts for the location of keys, and not for redundancy`() throws {
        func failing(withNonVoter holder: Holder, voters: Int) throws -> [Check] {
            try self.failing { state in
                state.holders.removeLast(3 - voters)
                state.record.assignment = ReplicaAssignment(
                    version: 2, replicas: state.holders.map(\.replica), nonVoters: [holder.replica])
                state.holders.append(holder)
            }
        }
        let beside = try failing(withNonVoter: Sample.holder(4, in: "a"), voters: 3)
        let instead = try failing(withNonVoter: Sample.holder(4, in: "c"), voters: 2)
        let abroad = try failing(withNonVoter: Sample.holder(4, in: "us"), voters: 3)
        #expect([beside, instead, abroad] == [[], [.tooFewHolders], [.holderOutside]])
    }

    @Test func `a fenced holder does not count, and its disk is not wiped`() throws {
        let found = try failing { state in state.giveUpHolders { replica in replica == 3 } }
        #expect(found == [.tooFewHolders, .formerHolderNotWiped])
    }

    @Test func `a key is overdue only when nodes have had time to rotate it`() throws {
        var key = try Sample.key("acme/a", 1, days: 1)
        let (daily, late) = (RotationPolicy(age: UInt64(Sample.day)), Sample.now + Milliseconds.hour)
        #expect([late - 1, late].map { key.isOverdue(for: daily, usage: nil, at: $0) } == [false, true])
        func isOverdue(uses: UInt64, bound: UInt64) -> Bool {
            let usage = KeyUsage(key: key.id, totals: [.init(version: .first, uses: uses)])
            return key.isOverdue(for: RotationPolicy(uses: bound), usage: usage, at: late)
        }
        #expect(
            !isOverdue(uses: 124, bound: 100) && isOverdue(uses: 125, bound: 100) && !isOverdue(uses: 9, bound: .max))
        key.versions.append(.init(number: .init(2), state: .preActive, wrapped: nil, createdAt: Sample.now))
        #expect([late, late + 1].map { key.isOverdue(for: daily, usage: nil, at: $0) } == [false, true])
    }

    @Test(arguments: [
        ("maxAg: 1d", "did you mean 'maxAge'"), ("maxAge: 90", "line 1: maxAge: '90' is neither a duration"),
        ("maxAge: 99999999999d", "neither a duration"), ("algorithms: [aes256]", "did you mean 'aes-256'"),
        ("algorithms: []", "allows nothing"), ("maxAgeOf: {des: 1d}", "unknown field"), ("minApprovals: 17", "0 to 16"),
    ])
    func `a mistake in a policy is named`(text: String, words: String) {
        let error = #expect(throws: DocumentError.self) { try CompliancePolicy(parsing: text, source: "p.yaml") }
        #expect(error?.description.contains(words) == true, "\(String(describing: error))")
    }
}
