import KeyModel
import KeyReplication
import Raft

/// I66: no receipt is complete while an epoch key on a disk of the subscriber leads to the version.
extension SimulatedPartnership {
    /// Takes in the wipes that a pull reports.
    func noteDeclarations(in pull: Pull, about key: KeyID) {
        let report = pull.ticket.report
        for version in history.departed where version.key == key && history.declaredGoneIn[version] == nil {
            let dates = report.wipes.first { $0.version == version.number }?.dates ?? report.wholeWipe
            if dates?.goneFromStores != nil { history.declaredGoneIn[version] = pull.subscriberHistory }
        }
    }

    func checkReceipts(of key: Key, in view: KeyView) {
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
        }
    }

    /// A backup from before the wipe has the tenant key that wrapped the version. The receipt's date for backups covers
    /// it, and with it the epoch key under which a later restore loads that backup. No other epoch key is exempt.
    private func checkDisks(cannotOpen version: VersionIdentity, of name: KeyName, material: SymbolicKey) {
        guard let wraps = subscriber.known?.wraps else { return }
        let declaredIn = history.declaredGoneIn[version] ?? .max
        for replica in wraps.holders.sorted() {
            let store = subscriber.federation.epochKeys(of: replica, in: subscriber.group, wraps) ?? [:]
            let opening = store.values.filter { wraps.leads(from: $0, to: material) }
            guard !opening.isEmpty else { continue }
            note(.restoreUndidWipe)
            let areOfLaterRestores = opening.allSatisfy { (wraps.restoredUnder[$0] ?? 0) > declaredIn }
            require(
                areOfLaterRestores, "I66",
                "the receipt of version \(version.number) of \(name) is complete, and the subscriber's "
                    + "\(replica.label) can open it")
        }
    }
}
