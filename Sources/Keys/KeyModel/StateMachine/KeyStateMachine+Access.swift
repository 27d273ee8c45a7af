import Sovereignty

extension KeyStateMachine {
    static func apply<Table: KeyTable>(
        _ command: AccessCommand, _ gate: ApprovalGate, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        try check(command, gate, in: &table)
        switch command {
        case .setApprovers(var approvers):
            approvers.version = table.approvers().version &+ 1
            if table.approvers().isEmpty, !approvers.isEmpty { dropUnapprovedAuditRetention(in: &table) }
            table.setApprovers(approvers)
            keepIfAbandoned(approvers, in: &table)
            for request in table.approvalRequests() { table.remove(request) }
        case .vote(let id, let vote): try gate.count(vote, on: id, in: &table)
        case .export: break
        case .releaseAudit(let age): try releaseAudit(olderThan: age, gate, in: &table)
        case .loosenRule(let staleness, let jurisdictions):
            var record = try placement(of: &table)
            noteStaleness(from: record.placement.maxStaleness, to: staleness, in: &table)
            record.placement.maxStaleness = staleness
            record.placement.servePlaintextAt = jurisdictions
            table.setPlacement(record)
        case .createGrant(let name, var grant):
            let id = try key(name, in: &table).id
            if table.featureLevel() >= FeatureLevel.namedGrants {
                let earlier = table.grants(on: id).first { $0.id == grant.id }
                grant.createdAt = earlier?.createdAt ?? date(of: gate.command.header, clock: gate.now, in: &table)
            }
            var others = table.grants(on: id).filter { $0.id != grant.id }
            // One ended grant goes, and only for lack of room: a clock that jumps must not delete living ones.
            if others.count >= Grant.most {
                guard let ended = others.min(by: { $0.expiresAt < $1.expiresAt }),
                    ended.expiresAt <= gate.command.header.proposedAt
                else { throw Refusal(.tooManyGrants, .count(Grant.most)) }
                others.removeAll { $0.id == ended.id }
            }
            table.setGrants(others + [grant], on: id)
        case .revokeGrant(let name, let grant):
            let id = try key(name, in: &table).id
            let grants = table.grants(on: id)
            guard grants.contains(where: { NameRules.same($0.id, grant) }) else {
                throw Refusal(.noSuchGrant, .key(name))
            }
            table.setGrants(grants.filter { !NameRules.same($0.id, grant) }, on: id)
        case .setLimit(let limit):
            guard table.limit(limit.scope, subject: limit.subject) != nil || table.limitCount() < RateLimit.most else {
                throw Refusal(.tooManyLimits, .count(RateLimit.most))
            }
            table.setLimit(limit, limit.scope, subject: limit.subject)
        case .removeLimit(let scope, let subject):
            guard table.limit(scope, subject: subject) != nil else {
                throw Refusal(.noSuchLimit)
            }
            table.setLimit(nil, scope, subject: subject)
        }
        return .accepted
    }

    /// Approvers who are named while a restore is held would otherwise go with its rows, by one operator's word.
    private static func keepIfAbandoned<Table: KeyTable>(_ approvers: ApproverSet, in table: inout Table) {
        guard !approvers.isEmpty, var record = table.placement(), record.restoration?.formerApprovers.isEmpty == true
        else { return }
        record.restoration?.formerApprovers = approvers
        table.setPlacement(record)
    }

    /// Refuses a malformed command. The gate asks too, so that nobody is asked to approve one.
    static func check<Table: KeyTable>(
        _ command: AccessCommand, _ gate: ApprovalGate, in table: inout Table
    ) throws(Refusal) {
        var placement = try placement(of: &table).placement
        try FeatureLevel.validate(FeatureLevel.keyLifecycle, inForce: table.featureLevel())
        switch command {
        case .setApprovers(let next):
            try next.check(with: gate.verifier)
            let present = table.approvers()
            guard next.cluster.count == 16,
                present.isEmpty || next.cluster == present.cluster && next.group == present.group
            else { throw Refusal(.approversOfAnotherGroup) }
            if table.featureLevel() >= FeatureLevel.guardedEvidence, table.placement()?.isClosed == true {
                throw Refusal(.placementBeingRemoved, .placement(placement.name))
            }
        case .releaseAudit(let age):
            try checkAuditRetention(age, in: &table)
            guard !table.approvers().isEmpty else {
                throw Refusal(.pruneWithoutApprovers, .placement(placement.name))
            }
        case .export(let name, let number, let recipient):
            let key = try key(name, in: &table)
            guard recipient.count == 32 else { throw Refusal(.malformedRecipient) }
            guard key.isExportable, key.version(number) != nil else {
                throw Refusal(.versionNotExportable, .key(name), .version(number))
            }
            // The proposer judged by its own view, which a destruction may have overtaken.
            let date = gate.command.header.proposedAt
            if let obstacle = key.obstacle(to: .process, version: number, at: date, allowingCompromised: true) {
                throw Refusal(.exportObstructed, .version(number), .key(name), .detail(obstacle))
            }
            guard !table.approvers().isEmpty else {
                throw Refusal(.exportWithoutApprovers, .placement(placement.name))
            }
        case .loosenRule(let staleness, let jurisdictions):
            placement.maxStaleness = staleness
            placement.servePlaintextAt = jurisdictions
            if let problem = placement.problemsInItself().first { throw problem }
            // The stored rule has them sorted, and would not be read back otherwise.
            guard jurisdictions == jurisdictions.sorted(by: NameRules.precedes) else {
                throw Refusal(.jurisdictionsNotSorted)
            }
        case .createGrant(_, let grant):
            if grant.label != nil || grant.createdAt != 0 {
                try FeatureLevel.validate(FeatureLevel.namedGrants, inForce: table.featureLevel())
            }
            if grant.describesWithoutContext {
                try FeatureLevel.validate(FeatureLevel.awsSchedulesAndGrants, inForce: table.featureLevel())
            }
            try grant.validate(at: gate.command.header.proposedAt)
            guard NameRules.same(grant.issuer, gate.command.header.principal) else {
                throw Refusal(.wrongGrantIssuer)
            }
        case .setLimit(let limit): try limit.validate(in: placement.name)
        case .removeLimit(let scope, let subject): try RateLimit.validate(subject, of: scope, in: placement.name)
        case .vote, .revokeGrant: break
        }
    }

    /// The directory's next rule, without what needs approval. A refusal of the whole would stop replicas from moving.
    static func approvedPart<Table: KeyTable>(of next: Placement, in table: inout Table) -> Placement {
        guard !table.approvers().isEmpty, let present = table.placement()?.placement else { return next }
        return next.noLooser(than: present)
    }
}

extension Placement {
    /// This rule with no longer staleness, and plaintext in no other jurisdictions, than `present` has.
    package func noLooser(than present: Placement) -> Placement {
        var rule = self
        rule.maxStaleness = min(maxStaleness, present.maxStaleness)
        let common = servePlaintextAt.filter(present.servePlaintextAt.contains)
        rule.servePlaintextAt = common.isEmpty ? present.servePlaintextAt : common
        return rule
    }
}
