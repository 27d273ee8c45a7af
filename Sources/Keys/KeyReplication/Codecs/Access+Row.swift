import FoundationEssentials
package import KeyModel
import SwiftProtobuf

extension AccessCommand {
    init(_ proto: ProtoAccessCommandRow) throws(CodecError) {
        switch try required(proto.body, "the kind of an access command") {
        case .setApprovers(let row): self = .setApprovers(ApproverSet(row))
        case .vote(let row): self = .vote(request: [UInt8](row.request), ApprovalVote(row.vote))
        case .export(let row):
            self = .export(
                try legal(row.key, KeyName.init(parsing:)), KeyVersionNumber(row.version),
                recipient: [UInt8](row.recipient))
        case .loosenRule(let row):
            self = .loosenRule(maxStaleness: row.maxStalenessMs, servePlaintextAt: row.servePlaintextAt)
        case .createGrant(let row):
            self = .createGrant(try legal(row.key, KeyName.init(parsing:)), try Grant(row.grant))
        case .revokeGrant(let row): self = .revokeGrant(try legal(row.key, KeyName.init(parsing:)), id: row.grant.id)
        case .releaseAudit(let age): self = .releaseAudit(olderThan: age)
        case .setLimit(let row): self = .setLimit(try RateLimit(row))
        case .removeLimit(let row): self = .removeLimit(try RateLimit(row).scope, subject: row.subject)
        }
    }

    var proto: ProtoAccessCommandRow {
        var row = ProtoAccessCommandRow()
        switch self {
        case .setApprovers(let approvers): row.setApprovers = approvers.proto
        case .vote(let id, let vote):
            row.vote = .with {
                $0.request = Data(id)
                $0.vote = vote.proto
            }
        case .export(let name, let version, let recipient):
            row.export = .with {
                $0.key = "\(name)"
                $0.version = version.rawValue
                $0.recipient = Data(recipient)
            }
        case .loosenRule(let staleness, let jurisdictions):
            row.loosenRule = .with {
                $0.maxStalenessMs = staleness
                $0.servePlaintextAt = jurisdictions
            }
        case .createGrant(let name, let grant):
            row.createGrant = .with {
                $0.key = "\(name)"
                $0.grant = grant.proto
            }
        case .revokeGrant(let name, let id):
            row.revokeGrant = .with {
                $0.key = "\(name)"
                $0.grant.id = id
            }
        case .releaseAudit(let age): row.releaseAudit = age
        case .setLimit(let limit): row.setLimit = limit.proto
        case .removeLimit(let scope, let subject):
            row.removeLimit = .with {
                $0.scope = scope.rawValue
                $0.subject = subject
            }
        }
        return row
    }
}

extension ApproverSet: StoredRow {
    package init(_ proto: ProtoApproverSetRow) {
        self.init(
            members: proto.members.map { Approver(principal: $0.principal, publicKey: [UInt8]($0.publicKey)) },
            required: proto.threshold, cluster: [UInt8](proto.cluster), group: proto.group)
        version = proto.version
    }

    package var proto: ProtoApproverSetRow {
        var row = ProtoApproverSetRow()
        row.members = members.map { member in
            .with {
                $0.principal = member.principal
                $0.publicKey = Data(member.publicKey)
            }
        }
        row.threshold = required
        row.cluster = Data(cluster)
        row.group = group
        row.version = version
        return row
    }
}

extension ApprovalVote {
    init(_ proto: ProtoVoteRow) {
        self.init(publicKey: [UInt8](proto.publicKey), approves: proto.approves, signature: [UInt8](proto.signature))
    }

    var proto: ProtoVoteRow {
        .with {
            $0.publicKey = Data(publicKey)
            $0.approves = approves
            $0.signature = Data(signature)
        }
    }
}

extension ApprovalRequest: StoredRow {
    package init(_ proto: ProtoApprovalRequestRow) {
        self.init()
        id = [UInt8](proto.id)
        nonce = proto.nonce
        text = proto.text
        summary = proto.summary
        requester = proto.requester
        commandDigest = [UInt8](proto.commandDigest)
        openedAt = proto.openedAt
        logClock = proto.logClock
        rejectionsNeeded = proto.rejectionsNeeded
        votes = proto.votes.map(ApprovalVote.init(_:))
    }

    package var proto: ProtoApprovalRequestRow {
        var row = ProtoApprovalRequestRow()
        row.id = Data(id)
        row.nonce = nonce
        row.text = text
        row.summary = summary
        row.requester = requester
        row.commandDigest = Data(commandDigest)
        row.openedAt = openedAt
        row.logClock = logClock
        row.rejectionsNeeded = rejectionsNeeded
        row.votes = votes.map(\.proto)
        return row
    }
}

extension Grant: StoredRow {
    package init(_ proto: ProtoGrantRow) throws(CodecError) {
        self.init(
            principal: proto.principal,
            actions: try proto.actions.map { word throws(CodecError) in
                try required(Action(rawValue: word), "a grant's action")
            },
            context: proto.context.map { ContextEntry(key: $0.key, value: $0.value) },
            isContextExact: proto.contextExact, expiresAt: proto.expiresAt)
        id = proto.id
        issuer = proto.issuer
        isDelegated = proto.delegated
        describesWithoutContext = proto.describesWithoutContext
        createdAt = proto.createdAt
        guard proto.hasLabel else { return }
        label = Label(
            name: proto.label.name, retiringPrincipal: proto.label.retiringPrincipal,
            listsRetiring: proto.label.listsRetiring)
    }

    package var proto: ProtoGrantRow {
        var row = ProtoGrantRow()
        row.id = id
        row.principal = principal
        row.actions = actions.map(\.rawValue)
        row.context = context.map { entry in
            .with {
                $0.key = entry.key
                $0.value = entry.value
            }
        }
        row.contextExact = isContextExact
        row.expiresAt = expiresAt
        row.issuer = issuer
        row.delegated = isDelegated
        row.describesWithoutContext = describesWithoutContext
        row.createdAt = createdAt
        if let label {
            row.label.name = label.name
            row.label.retiringPrincipal = label.retiringPrincipal
            row.label.listsRetiring = label.listsRetiring
        }
        return row
    }
}

extension RateLimit: StoredRow {
    package init(_ proto: ProtoLimitRow) throws(CodecError) {
        self.init(
            scope: try required(Scope(rawValue: proto.scope), "a limit's scope"), subject: proto.subject,
            rate: proto.rate, burst: proto.burst)
    }

    package var proto: ProtoLimitRow {
        .with {
            $0.scope = scope.rawValue
            $0.subject = subject
            $0.rate = rate
            $0.burst = burst
        }
    }
}
