import Audit
import KeyModel

/// What audit records say of publications, subscriptions and pulls.
extension PublicationCommand {
    var auditNotes: [AuditEffect] {
        switch self {
        case .publish(_, let partner, let terms):
            return [
                .partner(.publication(toPartner: partner)), .partner(.actions(terms.actions.map(\.rawValue))),
                .partner(.lease(milliseconds: terms.leaseLength)),
            ]
        case .revoke(_, let partner): return [.partner(.publication(toPartner: partner))]
        case .waivePartners(_, let number): return [.partner(.notAwaited(by: number))]
        case .attestWipe(let partner, _): return [.partner(.wipeAttested(partner: partner))]
        case .recordDelivery(let delivery): return delivery.auditNotes.map(AuditEffect.partner)
        case .subscribe(_, let partner, let source):
            return [.partner(.subscribed(source: "\(source)", partner: partner))]
        case .unsubscribe(_, let evenIfUsed, let reportsWipe):
            var notes = [AuditEffect.partner(.subscriptionRemoved)]
            if evenIfUsed { notes.append(.key(.evenIfUsed)) }
            if !reportsWipe { notes.append(.partner(.removalNotReported)) }
            return notes
        case .applyPull(let pull): return pull.auditNotes.map(AuditEffect.partner)
        }
    }
}

extension PublicationCommand.RecordDelivery {
    fileprivate var auditNotes: [PartnerEffect] {
        var notes = [PartnerEffect.pulledBy(partner: partner)]
        if !versions.isEmpty { notes.append(.delivered(versions)) }
        if grantsLease { notes.append(.leaseGranted) }
        if let confirmed = report.confirmed { notes.append(.confirmed(generation: confirmed.generation)) }
        if !report.wipes.isEmpty { notes.append(.versionsDeclaredWiped(count: report.wipes.count)) }
        if report.wholeWipe != nil { notes.append(.copyDeclaredWiped) }
        return notes
    }
}

extension PublicationCommand.ApplyPull {
    fileprivate var auditNotes: [PartnerEffect] {
        var notes = [PartnerEffect.statusAtOwner(answer.status)]
        if let key = answer.key, !key.versions.isEmpty {
            let destroyed = key.versions.count { $0.state == .destroyed }
            notes.append(
                .keyAtOwner(
                    generation: key.revision.generation, isEnabled: key.isEnabled, primary: key.primary,
                    destroyedVersions: destroyed))
        }
        if !material.isEmpty { notes.append(.received(material.map(\.number))) }
        if answer.acknowledgesWipe { notes.append(.wipeRecordedByOwner) }
        return notes
    }
}
