import KeyModel

/// What audit records say of publications, subscriptions and pulls.
extension PublicationCommand {
    var auditNotes: [String] {
        switch self {
        case .publish(_, let partner, let terms):
            let actions = NoteText.list(terms.actions.map(\.rawValue))
            return ["to partner \(partner)", "actions \(actions)", "lease \(terms.leaseLength) ms"]
        case .revoke(_, let partner): return ["to partner \(partner)"]
        case .waivePartners(_, let number): return ["version \(number) does not wait for partners"]
        case .attestWipe(let partner, _): return ["attested the wipe of partner \(partner)"]
        case .recordDelivery(let delivery): return delivery.auditNotes
        case .subscribe(_, let partner, let source): return ["to \(source) of partner \(partner)"]
        case .unsubscribe(_, let evenIfUsed, let reportsWipe):
            return [Self.removalEffect] + (evenIfUsed ? ["even if used"] : [])
                + (reportsWipe ? [] : ["not reported to the owner"])
        case .applyPull(let pull): return pull.auditNotes
        }
    }
}

extension PublicationCommand.RecordDelivery {
    fileprivate var auditNotes: [String] {
        var notes = ["partner \(partner)"]
        if !versions.isEmpty { notes.append("delivered versions \(NoteText.list(versions.map { "\($0)" }))") }
        if grantsLease { notes.append("lease granted") }
        if let confirmed = report.confirmed { notes.append("confirms generation \(confirmed.generation)") }
        if !report.wipes.isEmpty { notes.append("wiped versions that it declares: \(report.wipes.count)") }
        if report.wholeWipe != nil { notes.append("declares that its copy is wiped") }
        return notes
    }
}

extension PublicationCommand.ApplyPull {
    fileprivate var auditNotes: [String] {
        var notes = ["status at the owner: \(answer.status)"]
        if let key = answer.key, !key.versions.isEmpty {
            let destroyed = key.versions.count { $0.state == .destroyed }
            notes.append(
                "generation \(key.revision.generation), \(key.isEnabled ? "enabled" : "disabled"), primary version "
                    + "\(key.primary), destroyed versions: \(destroyed)")
        }
        if !material.isEmpty { notes.append("received versions \(NoteText.list(material.map { "\($0.number)" }))") }
        if answer.acknowledgesWipe { notes.append("the owner has recorded the wipe") }
        return notes
    }
}
