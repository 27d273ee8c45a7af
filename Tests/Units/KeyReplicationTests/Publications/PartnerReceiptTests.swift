import KeyModel
import KeyReplication
import Testing

@Suite("Partners in receipts and restores")
struct PartnerReceiptTests {
    private let source = PartnerFixture.source
    private let attestation = KeyCommand.Body.publication(.attestWipe(partner: "bank", key: nil))
    private let pair: PartnerFixture

    init() throws {
        pair = try PartnerFixture()
        try pair.pull(times: 2)
    }

    private var removal: KeyCommand.Body {
        .publication(.unsubscribe(pair.copyName, evenIfUsed: false, reportsWipe: true))
    }

    private func restored(_ items: [BackupItem], at time: Int64) throws -> RestoreFixture {
        let group = try RestoreFixture()
        group.time = time
        try group.take(.begin(RestoreFixture.origin("x"), generation: 0, after: 0))
        try group.take(.load(items, attempt: group.attempt), .finish(Restoration.Opening(), attempt: group.attempt))
        return group
    }

    @Test func `a receipt is complete once both sides have turned over`() throws {
        try pair.rotateWithPartner()
        try pair.destroy(version: 1)
        try pair.owner.completeTurnover()
        #expect(try pair.receipt().goneFromOwnStores != nil && pair.receipt().unusableSince == nil)
        try pair.pull(times: 2)
        #expect(try pair.receipt().unusableSince != nil && pair.receipt().goneFromStores == nil)
        pair.subscriber.time += 5
        try pair.subscriber.completeTurnover()
        try pair.pull()
        let own = try #require(pair.subscriber.view.receipt(for: pair.copy.versions[0]))
        #expect(try pair.receipt().goneFromStores == pair.subscriber.time && own.goneFromStores == pair.subscriber.time)
        #expect(try pair.receipt().goneFromBackups == own.goneFromBackups && pair.obstacle(2) == nil)
    }

    @Test func `a subscription stops pulling when the wipe of a destroyed key is recorded`() throws {
        try pair.destroy()
        try pair.pull()
        try pair.subscriber.completeTurnover()
        try pair.pull()
        #expect(pair.state == .destroyed && pair.subscription?.pulls == false)
        #expect(try pair.receipt().partners.map(\.wipe.isComplete) == [true])
    }

    @Test func `an ended lease makes a version unusable, and only an attestation closes the other dates`() throws {
        #expect(try pair.owner.refusal(of: attestation) == .noOpenPartnerWipe)
        try pair.destroy()
        try pair.owner.completeTurnover()
        try pair.pass(PartnerFixture.lease + Deadline.longestTick)
        var receipt = try pair.receipt()
        #expect(receipt.unusableSince == pair.owner.time && receipt.partners[0].isUnusableByLease)
        #expect(receipt.goneFromStores == nil && receipt.goneFromBackups == nil)
        let text = try pair.owner.approve(attestation)
        #expect(text.contains("change: attest that partner bank has wiped its copies\n  keys: 1, versions: 1"))
        receipt = try pair.receipt()
        #expect(receipt.goneFromBackups != nil && receipt.partners[0].attestedBy == pair.owner.principal)
    }

    @Test func `a partner that still holds a version reopens its attested line`() throws {
        try pair.destroy()
        try pair.owner.accept([attestation])
        _ = try pair.send(pair.ticket())
        #expect(try pair.receipt().partners[0].wipe == WipeDates())
        // The answer may be lost, so the copy may serve for the rest of its lease.
        #expect(try pair.receipt().partners[0].unusableSince == nil && pair.key.publications[0].lease != nil)
    }

    @Test func `no wipe can be attested for a publication that is only interrupted`() throws {
        pair.owner = try restored(pair.owner.backup(), at: pair.owner.time + 1)
        #expect(try pair.owner.refusal(of: attestation) == .noOpenPartnerWipe)
        try pair.owner.accept([.publication(.revoke(source, partner: "bank")), attestation])
        #expect(try pair.key.versions[0].deliveries[0].wipe.isComplete)
    }

    @Test func `a confirmation from before a cancellation says nothing of the next schedule`() throws {
        let schedule = LifecycleCommand.StateChange.scheduleDestruction(wait: Milliseconds.day, evenIfUsed: false)
        #expect(try pair.change(schedule) == nil)
        try pair.pull(times: 2)
        #expect(try pair.receipt().unusableSince != nil)
        let early = try pair.ticket()
        #expect(try pair.change(.cancelDestruction) == nil)
        #expect(try pair.change(schedule) == nil)
        _ = try pair.send(early)
        #expect(try pair.receipt().unusableSince == nil)
    }

    @Test func `a destruction needs an override while the partner is overdue`() throws {
        pair.owner.time += PartnerFixture.lease / 2
        #expect(try pair.change(.scheduleDestruction(wait: 1, evenIfUsed: false)) == .partnerSilent)
        #expect(try pair.change(.scheduleDestruction(wait: 1, evenIfUsed: true)) == nil)
    }

    @Test func `late reports of an earlier subscription change nothing`() throws {
        try pair.rotate()
        let wanting = try pair.ticket()
        try pair.subscriber.accept([removal])
        try pair.subscriber.completeTurnover()
        let wiped = try pair.ticket()
        _ = try pair.send(wiped)
        #expect(try pair.send(wanting).response.answer.status == .superseded && pair.key.versions[1].deliveries.isEmpty)
        try pair.subscribe()
        try pair.pull(times: 2)
        _ = try pair.send(wiped)
        #expect(try pair.key.versions.map { $0.deliveries[0].isWiped } == [false, false])
    }

    @Test func `the receipt of an earlier copy says nothing of a version that a later pull has brought`() throws {
        try pair.rotateWithPartner()
        try pair.subscriber.accept([removal])
        try pair.subscriber.completeTurnover()
        try pair.subscribe()
        _ = try pair.send(pair.ticket())
        let late = try pair.send(pair.ticket())
        #expect(late.response.versions.count == 2)
        try pair.destroy(version: 1)
        try pair.pull(times: 2)
        #expect(try pair.apply(late) == .pullOvertaken)
        #expect(try pair.receipt().partners[0].wipe.goneFromStores == nil)
        try pair.subscriber.completeTurnover()
        try pair.pull()
        #expect(try pair.receipt().partners[0].wipe.isComplete)
    }

    // MARK: Restores

    @Test func `a recovered subscriber reopens a wipe that it has lost`() throws {
        var wiped = try pair.ticket().report
        wiped.wantsVersions = false
        wiped.wantsLease = false
        wiped.held = []
        wiped.wholeWipe = WipeDates()
        let record = PublicationCommand.RecordDelivery(
            key: try pair.key.id, partner: "bank", servePlaintextAt: ["EU"], report: wiped)
        try pair.owner.accept([.publication(.recordDelivery(record))])
        #expect(try pair.key.versions[0].deliveries[0].isWiped)
        try pair.subscriber.take(.close(RestoreFixture.origin(""), Restoration.Opening()))
        try pair.pull()
        #expect(try !pair.key.versions[0].deliveries[0].isWiped && pair.key.publications[0].lease != nil)
    }

    /// Destroys version 1 or the whole key on both sides. Returns the subscriber's backup from before.
    private func wipeAfterBackup(wholeKey: Bool = false) throws -> [BackupItem] {
        try pair.rotateWithPartner()
        pair.subscriber.time = pair.owner.time
        let backup = try pair.subscriber.backup()
        try pair.destroy(version: wholeKey ? nil : 1)
        try pair.owner.completeTurnover()
        try pair.pull()
        try pair.subscriber.completeTurnover()
        try pair.pull()
        #expect(try pair.receipt().goneFromStores == pair.subscriber.time)
        return backup
    }

    /// The receipts of a restored placement also wait for the disks that it has lost.
    private func completeWipeAfterRestore() throws {
        let lost = pair.subscriber.view.lifecycle.formerHolders.map(\.wipe.replica)
        try pair.subscriber.accept(lost.map { .lifecycle(.attestWipe(replica: $0, by: pair.subscriber.principal)) })
        try pair.subscriber.completeTurnover()
    }

    @Test(arguments: [false, true])
    func `the restore of a subscriber reopens a receipt until its next turnover`(wholeKey: Bool) throws {
        let backup = try wipeAfterBackup(wholeKey: wholeKey)
        pair.subscriber = try restored(backup, at: pair.subscriber.time + 1000)
        for _ in 0..<3 {
            try pair.pull()
            #expect(try pair.receipt().goneFromStores == nil && pair.receipt().goneFromBackups == nil)
        }
        try completeWipeAfterRestore()
        try pair.pull()
        #expect(try pair.receipt().goneFromStores == pair.subscriber.time)
        #expect(try pair.state == (wholeKey ? .destroyed : .live) && !pair.key.publications[0].hasCopyDiverged)
    }

    @Test func `a backup from between a wipe and its turnover reopens the receipt too`() throws {
        try pair.destroy()
        try pair.pull()
        let backup = try pair.subscriber.backup()
        try pair.subscriber.completeTurnover()
        try pair.pull()
        pair.subscriber = try restored(backup, at: pair.subscriber.time + 1000)
        try pair.pull(times: 2)
        #expect(try pair.receipt().partners[0].wipe == WipeDates() && pair.subscription?.pulls == true)
        try completeWipeAfterRestore()
        try pair.pull()
        #expect(try pair.receipt().partners[0].wipe.goneFromStores == pair.subscriber.time)
        #expect(try pair.subscription?.pulls == false && pair.key.publications[0].lease == nil)
    }

    @Test func `a wipe that is recorded just before the first pull after a restore does not last`() throws {
        let backup = try pair.subscriber.backup()
        try pair.destroy()
        try pair.pull()
        try pair.subscriber.completeTurnover()
        let late = try pair.ticket()
        pair.subscriber = try restored(backup, at: pair.subscriber.time + 1000)
        let first = try pair.responder(to: pair.ticket())
        _ = try pair.send(late)
        #expect(try pair.receipt().partners[0].wipe.isComplete)
        try pair.owner.accept([try #require(first.command)])
        _ = try pair.send(late)
        #expect(try pair.receipt().partners[0].wipe == WipeDates())
    }

    @Test func `the pull that reopens receipts confirms nothing and gets no lease`() throws {
        let backup = try wipeAfterBackup()
        pair.subscriber = try restored(backup, at: pair.subscriber.time + 1000)
        let response = try pair.send(pair.ticket()).response
        #expect(response.answer.status == .published && !response.answer.grantsLease && response.versions.isEmpty)
        #expect(try pair.key.versions[1].deliveries[0].confirmedAt == nil)
    }

    @Test func `a recovered subscriber that repeats its dates reopens nothing`() throws {
        _ = try wipeAfterBackup()
        let before = try pair.receipt().partners
        pair.owner.time += 1000
        try pair.subscriber.take(.close(RestoreFixture.origin(""), Restoration.Opening()))
        try pair.pull()
        #expect(
            try pair.receipt().partners == before && pair.key.publications[0].subscription == pair.subscription?.serial)
    }

    @Test func `the restore of a subscriber leaves an attested line alone`() throws {
        let backup = try pair.subscriber.backup()
        try pair.destroy()
        try pair.owner.accept([attestation])
        pair.subscriber = try restored(backup, at: pair.subscriber.time + 1000)
        try pair.pull(times: 2)
        #expect(try pair.receipt().partners[0].attestedBy == pair.owner.principal)
    }

    @Test func `a wipe that is not reported yet waits for the turnover after a recovery`() throws {
        try pair.subscriber.accept([removal])
        try pair.subscriber.completeTurnover()
        #expect(try pair.ticket().report.wholeWipe?.isComplete == true)
        try pair.subscriber.take(.close(RestoreFixture.origin(""), Restoration.Opening()))
        #expect(try pair.ticket().report.wholeWipe == WipeDates())
    }

    @Test func `a restored owner's pending version that the copy has destroyed halts the subscription`() throws {
        try pair.rotate()
        let backup = try pair.owner.backup()
        try pair.destroy(version: 2)
        try pair.pull()
        pair.owner = try restored(backup, at: pair.owner.time + 1)
        try pair.publish()
        try pair.pull()
        #expect(pair.state == .diverged)
    }

    @Test func `a restored owner assumes every delivery, and delivers nothing until it publishes again`() throws {
        try pair.rotate()
        let backup = try pair.owner.backup()
        try pair.pull()
        pair.owner = try restored(backup, at: pair.owner.time + 1)
        let key = try pair.key
        #expect(key.publications[0].state == .interrupted && key.publications[0].lease != nil)
        #expect(key.versions.map { $0.deliveries.map(\.isAssumed) } == [[false], [true]])
        pair.subscriber.time += PartnerFixture.lease / 2
        let end = try pair.copy.origin?.lease
        try pair.pull()
        #expect(try pair.state == .unpublished && pair.obstacle() == nil && pair.copy.origin?.lease == end)
        try pair.owner.accept([.disableKey(source)])
        try pair.pull()
        #expect(try pair.obstacle() == .versionOfDisabledKey)
        try pair.owner.accept([.enableKey(source)])
        try pair.publish()
        try pair.pull()
        #expect(try pair.state == .live && pair.obstacle() == nil && pair.copy.origin?.lease != end)
    }

    @Test func `a version with other material halts the subscription, and the copy keeps its own`() throws {
        let backup = try pair.owner.backup()
        try pair.rotateWithPartner()
        let before = try pair.copy
        pair.owner = try restored(backup, at: pair.owner.time + 1)
        try pair.rotate()
        try pair.publish()
        try pair.pull(times: 2)
        #expect(try pair.state == .diverged && pair.obstacle(2) == nil && !pair.ticket().report.wantsVersions)
        #expect(try pair.copy.versions.map(\.createdAt) == before.versions.map(\.createdAt))
        #expect(try !pair.copy.permits(.protect, version: KeyVersionNumber(2)))
        #expect(try pair.key.publications[0].hasCopyDiverged)
        try pair.subscriber.accept([.publication(.unsubscribe(pair.copyName, evenIfUsed: true, reportsWipe: true))])
        try pair.pull()
        #expect(try !pair.key.publications[0].hasCopyDiverged)
    }

    @Test func `a diverged copy follows an enabling, but only once the key is published again`() throws {
        let backup = try pair.owner.backup()
        try pair.rotateWithPartner()
        pair.owner = try restored(backup, at: pair.owner.time + 1)
        try pair.owner.accept([.disableKey(source)])
        try pair.pull()
        try pair.owner.accept([.enableKey(source)])
        try pair.pull()
        #expect(try pair.obstacle(2) == .versionOfDisabledKey)
        try pair.publish()
        try pair.pull()
        #expect(try pair.state == .diverged && pair.obstacle(2) == nil)

        try pair.owner.accept([.disableKey(source)])
        try pair.pull()
        #expect(try pair.obstacle(2) == .versionOfDisabledKey)
        try pair.owner.accept([.enableKey(source)])
        try pair.pull()
        #expect(try pair.obstacle(2) == nil)
    }

    @Test func `a diverged copy follows a floor that is lowered again`() throws {
        try pair.rotateWithPartner()
        try pair.owner.accept([.lifecycle(.setFloor(source, KeyVersionNumber(2)))])
        let backup = try pair.owner.backup()
        try pair.rotateWithPartner()
        pair.owner = try restored(backup, at: pair.owner.time + 1)
        try pair.publish()
        try pair.pull()
        #expect(try pair.state == .diverged && pair.copy.floor == KeyVersionNumber(2))
        try pair.publish(.lifecycle(.setFloor(source, .first)))
        try pair.pull()
        #expect(try pair.copy.floor == .first)
    }

    @Test func `the revocation of an earlier publication, restored from a backup, wipes nothing`() throws {
        try pair.owner.accept([.publication(.revoke(source, partner: "bank"))])
        let backup = try pair.owner.backup()
        try pair.publish()
        try pair.pull()
        pair.owner = try restored(backup, at: pair.owner.time + 1)
        try pair.pull()
        #expect(try pair.state == .unpublished && pair.obstacle() == nil)
    }

    @Test(arguments: [false, true])
    func `a revocation after a restore also ends a publication that the restore has lost`(wasRevoked: Bool) throws {
        let revocation = KeyCommand.Body.publication(.revoke(source, partner: "bank"))
        var backup = try pair.owner.backup()
        try pair.owner.accept([revocation])
        if wasRevoked { backup = try pair.owner.backup() }
        try pair.publish()
        try pair.pull()
        pair.owner = try restored(backup, at: pair.owner.time + 1)
        try pair.pull()
        try pair.owner.accept([revocation])
        try pair.pull()
        #expect(try pair.state == .revoked && pair.copy.isDestroyed)
    }

    @Test func `a version that the copy has destroyed reaches no log entry again`() throws {
        try pair.rotateWithPartner()
        let backup = try pair.owner.backup()
        try pair.destroy(version: 1)
        try pair.pull()
        pair.owner = try restored(backup, at: pair.owner.time + 1)
        try pair.publish()
        let pull = try pair.send(pair.ticket(isSettled: false))
        #expect(pull.response.versions.map(\.number) == [.first])
        var material: [Rewrap.Version]?
        if case .publication(.applyPull(let applied)) = try pair.command(of: pull) { material = applied.material }
        #expect(material == [])
    }

    @Test func `a recovery ends the publications too`() throws {
        try pair.rotate()
        try pair.owner.take(.close(RestoreFixture.origin(""), Restoration.Opening()))
        let key = try pair.key
        #expect(key.publications[0].state == .interrupted && key.versions[1].deliveries.map(\.isAssumed) == [true])
    }

    @Test func `the restore of one key brings its partners' lines`() throws {
        let saved = try pair.key
        let group = try RestoreFixture.withTenant()
        try group.take(
            .beginPartial(PartialRestore(backup: "b", tenant: source.tenant, key: source)),
            .add(saved, grants: [], backup: "b"))
        #expect(group.key?.publications.map(\.state) == [.interrupted])
        #expect(group.key?.versions[0].deliveries.map(\.partner) == ["bank"])
        try group.take(.beginPartial(PartialRestore(backup: "b", tenant: source.tenant, key: nil)))
        #expect(try group.refusal(ofStep: .add(pair.copy, grants: [], backup: "b")) == .restoredVersionInvalid)
    }

    @Test func `a backup has the subscription and no copy, and a restored subscriber pulls it again`() throws {
        try pair.subscriber.accept([.disableKey(pair.copyName)])
        let backup = try pair.subscriber.backup()
        let keyCount = backup.count { if case .key = $0 { true } else { false } }
        #expect(keyCount == 0 && pair.subscriber.view.image().backedUpKeyCount == 0)
        pair.subscriber = try restored(backup, at: pair.subscriber.time + 1)
        #expect(pair.state == .waiting)
        try pair.pull(times: 2)
        #expect(try pair.copy.heldVersions == [.first] && pair.obstacle() == .versionOfDisabledKey)
    }

    @Test(arguments: [false, true])
    func `a redo removes a subscription again, and only disables a copy that has survived`(survives: Bool) throws {
        let redoing = Restoration.Opening(redoes: true)
        if survives {
            try pair.subscriber.take(.close(RestoreFixture.origin(""), redoing))
        } else {
            pair.subscriber = try RestoreFixture.restored(from: pair.subscriber.backup(), then: redoing)
            pair.subscriber.time = pair.owner.time
        }
        let attempt = pair.subscriber.attempt
        let change = RepeatedChange.deleteResource(Subscription.id(of: pair.copyName), generation: .max)
        try pair.subscriber.take(.redo([change], attempt: attempt), .finishRedo(attempt: attempt))
        try pair.pull(times: 2)
        if survives {
            #expect(try pair.state == .live && pair.obstacle() == .versionOfDisabledKey)
        } else {
            #expect(pair.state == .removed && pair.subscriber.view.key(KeyID(high: 0, low: 1)) == nil)
            #expect(try pair.key.versions[0].deliveries[0].isWiped)
        }
    }

    @Test func `a redo disables a copy that has not been pulled yet`() throws {
        let id = try pair.copy.id
        let group = try RestoreFixture.restored(from: pair.subscriber.backup(), then: Restoration.Opening(redoes: true))
        try group.take(.redo([.disableKey(id)], attempt: group.attempt), .finishRedo(attempt: group.attempt))
        group.time = pair.subscriber.time
        pair.subscriber = group
        try pair.pull(times: 2)
        #expect(try pair.obstacle() == .versionOfDisabledKey)
    }
}
