import Compliance
import KeyModel
import Testing

@Suite struct DeliveryEvidenceTests {
    private func receipt(isRestored: Bool = false, _ deliveries: [Delivery]) throws -> VersionReceipt {
        var version = KeyVersion(number: .first, state: .destroyed, wrapped: nil, createdAt: 1)
        version.deliveries = deliveries
        version.exports = ExportHistory()
        version.exports?.isRecordedFromStart = true
        version.exports?.rolledBackAt = isRestored ? Sample.now : 0
        var destruction = Destruction(unusableSince: 2)
        destruction.destroyedAt = 3
        version.destruction = destruction
        var key = Key(
            id: KeyID(high: 0, low: 1), name: try KeyName(parsing: "eu/acme/orders"), algorithm: .aes256,
            createdAt: 1, versions: [version])
        key.specification.isExportable = true
        var progress = DestructionReceipt(destruction, epoch: nil, holders: [], formerHolders: [])
        progress.partners = deliveries
        return VersionReceipt(of: version, in: key, progress: progress, lifecycle: LifecycleRecord())
    }

    @Test("After a restore, a receipt does not say that no partner has the version") func restores() throws {
        var assumed = Delivery(partner: "post", deliveredAt: 1)
        assumed.isAssumed = true
        #expect(try receipt([]).deliveries.answer == .no)
        #expect(try receipt(isRestored: true, []).deliveries.answer == .unknown)
        #expect(try receipt([assumed]).deliveries.summary == "unknown: assumed for partner post")
        let both = try receipt(isRestored: true, [Delivery(partner: "bank", deliveredAt: 1), assumed]).deliveries
        #expect(both.summary.hasPrefix("yes, to partner bank; assumed for partner post; publications that the restore"))
    }

    @Test("The end of a lease is not shown as the partner's word, and leaves its wipe open") func leases() throws {
        var delivery = Delivery(partner: "bank", deliveredAt: 1)
        delivery.unusableSince = Sample.now
        delivery.isUnusableByLease = true
        let report = try receipt([delivery]).report(
            cluster: "", clusterName: "", holder: "node-1", requester: Sample.shop, now: Sample.now)
        #expect(try report.column("unusableBy", of: "partners") == ["end of the lease"])
        #expect(try report.column("wipe", of: "partners") == ["open"])
    }
}
