import KeyModel
import KeyReplication
import Raft

/// I66: no receipt is complete while an epoch key on a disk of the subscriber leads to the version, and none keeps a
/// date that a restore of the subscriber has made untrue.
extension SimulatedPartnership {
    /// Takes in what a pull reports.
    func noteDeclarations(in pull: Pull, about key: KeyID) {
        let report = pull.ticket.report
        let first = history.subscribedIn[report.source]?[report.subscription] ?? .max
        history.subscribedIn[report.source, default: [:]][report.subscription] = min(first, pull.subscriberHistory)
        for version in history.departed where version.key == key {
            let dates = report.wipes.first { $0.version == version.number }?.dates ?? report.wholeWipe
            guard let date = dates?.goneFromStores else { continue }
            let last = history.declaredIn[version]?[date] ?? 0
            history.declaredIn[version, default: [:]][date] = max(last, pull.subscriberHistory)
        }
    }

    func checkReceipts(of key: Key, in view: KeyView) {
        // An attestation clears the serial, and the owner has heard of that subscription all the same.
        let serial = key.publication(to: subscriber.name)?.subscription ?? 0
        if let heard = history.subscribedIn[key.name]?[serial] { history.heardOf[key.id] = heard }
        for version in key.versions where version.state == .destroyed {
            let identity = VersionIdentity(version, of: key)
            if let line = version.delivery(to: subscriber.name) {
                if !line.attestedBy.isEmpty {
                    history.attestedIn[identity] = owner.history
                } else if history.attestedIn.removeValue(forKey: identity) == owner.history {
                    if line.wipe.goneFromStores == nil { note(.attestedReceiptReopened) }
                }
            }
            guard let material = history.material[identity], !history.forgotten.contains(identity),
                version.delivery(to: subscriber.name)?.attestedBy.isEmpty != false,
                let receipt = view.receipt(for: version)
            else { continue }
            guard receipt.goneFromStores != nil else {
                let isPastLease = receipt.partners.contains { $0.isUnusableByLease && !$0.isWiped }
                if isPastLease, receipt.goneFromOwnStores != nil { note(.receiptOpenAfterLease) }
                continue
            }
            note(.partnerReceiptCompleted)
            history.hasCompletedReceipt = true
            checkDisks(cannotOpen: identity, of: key.name, material: material.subscribers)
            guard let date = version.delivery(to: subscriber.name)?.wipe.goneFromStores else { continue }
            check(date, ofWipeOf: identity, of: key.name, material: material.subscribers)
        }
    }

    /// The federations share no log, so the owner learns of a restore only by recording a pull that comes after it.
    private func isNews(restoreIn restored: Int, toOwnerOf key: KeyID) -> Bool { restored > history.heardOf[key] ?? 0 }

    private func checkDisks(cannotOpen version: VersionIdentity, of name: KeyName, material: SymbolicKey) {
        guard let wraps = subscriber.known?.wraps else { return }
        for replica in wraps.holders.sorted() {
            let store = subscriber.federation.epochKeys(of: replica, in: subscriber.group, wraps) ?? [:]
            let opening = store.values.filter { wraps.leads(from: $0, to: material) }
            require(
                opening.allSatisfy { isNews(restoreIn: wraps.restoredUnder[$0] ?? 0, toOwnerOf: version.key) }, "I66",
                "the receipt of version \(version.number) of \(name) is complete, and the subscriber's "
                    + "\(replica.label) can open it")
        }
    }

    /// A backup from before the wipe has the tenant key that wrapped the version. The turnover after its restore may be
    /// over before the owner hears of it, so the disks alone would not show a date from before.
    private func check(_ date: Int64, ofWipeOf version: VersionIdentity, of name: KeyName, material: SymbolicKey) {
        guard let wraps = subscriber.known?.wraps else { return }
        let restores = wraps.restoredUnder.filter { epochKey, restored in
            !isNews(restoreIn: restored, toOwnerOf: version.key) && wraps.leads(from: epochKey, to: material)
        }
        guard let lastRestore = restores.values.max() else { return }
        let declarations = history.declaredIn[version] ?? [:]
        if declarations.values.contains(where: { $0 < lastRestore }) { note(.restoreUndidWipe) }
        require(
            declarations[date] ?? 0 >= lastRestore, "I66",
            "the receipt of version \(version.number) of \(name) has a date from before the subscriber's restore")
    }
}
