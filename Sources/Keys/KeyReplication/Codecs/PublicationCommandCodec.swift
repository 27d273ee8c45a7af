import FoundationEssentials
import KeyModel
import SwiftProtobuf

extension PublicationCommand {
    init(_ row: ProtoPublicationCommandRow) throws(CodecError) {
        let name = { () throws(CodecError) in try legal(row.name, KeyName.init(parsing:)) }
        switch row.kind {
        case 1: self = .publish(try name(), partner: row.partner, try PublicationTerms(row.terms))
        case 2: self = .revoke(try name(), partner: row.partner)
        case 3: self = .waivePartners(try name(), KeyVersionNumber(row.version))
        case 4: self = .attestWipe(partner: row.partner, key: row.name.isEmpty ? nil : try name())
        case 5: self = .recordDelivery(try RecordDelivery(row))
        case 6:
            self = .subscribe(try name(), partner: row.partner, source: try legal(row.source, KeyName.init(parsing:)))
        case 7: self = .unsubscribe(try name(), evenIfUsed: row.evenIfUsed, reportsWipe: row.reportsWipe)
        case 8:
            let sentAt = Deadline(date: row.sentAt.date, elapsed: row.sentAt.elapsed)
            self = .applyPull(
                ApplyPull(
                    name: try name(), subscription: row.subscription, sentAt: sentAt,
                    answer: try PullAnswer(row.answer),
                    material: try row.material.map(Rewrap.Version.init(_:))))
        default: throw CodecError("a command about publications is of a kind that is not known here")
        }
    }

    var proto: ProtoPublicationCommandRow {
        var row = ProtoPublicationCommandRow()
        switch self {
        case .publish(let name, let partner, let terms):
            row.kind = 1
            row.name = name.description
            row.partner = partner
            row.terms = terms.proto
        case .revoke(let name, let partner):
            row.kind = 2
            row.name = name.description
            row.partner = partner
        case .waivePartners(let name, let number):
            row.kind = 3
            row.name = name.description
            row.version = number.rawValue
        case .attestWipe(let partner, let name):
            row.kind = 4
            row.name = name?.description ?? ""
            row.partner = partner
        case .recordDelivery(let delivery):
            row.kind = 5
            delivery.write(to: &row)
        case .subscribe(let name, let partner, let source):
            row.kind = 6
            row.name = name.description
            row.partner = partner
            row.source = source.description
        case .unsubscribe(let name, let evenIfUsed, let reportsWipe):
            row.kind = 7
            row.name = name.description
            row.evenIfUsed = evenIfUsed
            row.reportsWipe = reportsWipe
        case .applyPull(let pull):
            row.kind = 8
            row.name = pull.name.description
            row.subscription = pull.subscription
            row.sentAt = pull.sentAt.proto
            row.answer = pull.answer.proto
            row.material = pull.material.map(\.proto)
        }
        return row
    }
}

extension PublicationCommand.RecordDelivery {
    fileprivate init(_ row: ProtoPublicationCommandRow) throws(CodecError) {
        self.init(
            key: try required(KeyID(row.key), "a key's id"), partner: row.partner,
            servePlaintextAt: row.servePlaintextAt, report: try SubscriptionReport(row.report))
        versions = row.versions.map { KeyVersionNumber($0) }
        grantsLease = row.grantsLease
    }

    fileprivate func write(to row: inout ProtoPublicationCommandRow) {
        row.key = Data(key.bytes)
        row.partner = partner
        row.servePlaintextAt = servePlaintextAt
        row.report = report.proto
        row.versions = versions.map(\.rawValue)
        row.grantsLease = grantsLease
    }
}

extension SubscriptionReport {
    fileprivate init(_ row: ProtoSubscriptionReportRow) throws(CodecError) {
        self.init(source: try legal(row.source, KeyName.init(parsing:)), subscription: row.subscription)
        key = KeyID(row.key)
        wantsVersions = row.wantsVersions
        wantsLease = row.wantsLease
        held = row.held.map { KeyVersionNumber($0) }
        if row.hasConfirmed { confirmed = KeyRevision(row.confirmed) }
        uses = row.uses.map { Use(version: KeyVersionNumber($0.version), lastUsed: $0.lastUsed) }
        wipes = row.wipes.map { VersionWipe(version: KeyVersionNumber($0.version), dates: WipeDates($0.dates)) }
        if row.hasWholeWipe { wholeWipe = WipeDates(row.wholeWipe) }
    }

    fileprivate var proto: ProtoSubscriptionReportRow {
        var row = ProtoSubscriptionReportRow()
        row.source = source.description
        row.subscription = subscription
        row.key = Data(key?.bytes ?? [])
        row.wantsVersions = wantsVersions
        row.wantsLease = wantsLease
        row.held = held.map(\.rawValue)
        if let confirmed { row.confirmed = confirmed.proto }
        row.uses = uses.map { use in
            .with {
                $0.version = use.version.rawValue
                $0.lastUsed = use.lastUsed
            }
        }
        row.wipes = wipes.map { wipe in
            .with {
                $0.version = wipe.version.rawValue
                $0.dates = wipe.dates.proto
            }
        }
        if let wholeWipe { row.wholeWipe = wholeWipe.proto }
        return row
    }
}

extension PullAnswer {
    fileprivate init(_ row: ProtoPullAnswerRow) throws(CodecError) {
        self.init(
            status: try required(Status(rawValue: row.status), "the status of a pull"),
            position: HistoryPosition(row.position), key: row.hasKey ? try PublishedKey(row.key) : nil)
        grantsLease = row.grantsLease
        acknowledgesWipe = row.acknowledgesWipe
    }

    fileprivate var proto: ProtoPullAnswerRow {
        var row = ProtoPullAnswerRow()
        row.status = status.rawValue
        row.position = position.proto
        if let key { row.key = key.proto }
        row.grantsLease = grantsLease
        row.acknowledgesWipe = acknowledgesWipe
        return row
    }
}

extension PublishedKey {
    fileprivate init(_ row: ProtoPullAnswerRow.Key) throws(CodecError) {
        self.init(
            id: try required(KeyID(row.id), "a key's id"), algorithm: try Algorithm(number: row.algorithm),
            purpose: try required(KeyPurpose(rawValue: row.purpose), "a key's purpose"),
            terms: try PublicationTerms(row.terms), revision: KeyRevision(row.revision))
        isEnabled = row.enabled
        primary = KeyVersionNumber(row.primary)
        floor = KeyVersionNumber(row.floor)
        caching = CachePolicy(row.caching)
        versions = try row.versions.map { version throws(CodecError) in
            Version(
                state: try KeyState(version.state), createdAt: version.createdAt,
                activatedAt: version.hasActivatedAt ? version.activatedAt : nil,
                expiresAt: version.hasExpiresAt ? version.expiresAt : nil)
        }
    }

    fileprivate var proto: ProtoPullAnswerRow.Key {
        var row = ProtoPullAnswerRow.Key()
        row.id = Data(id.bytes)
        row.algorithm = algorithm.number
        row.purpose = purpose.rawValue
        row.terms = terms.proto
        row.revision = revision.proto
        row.enabled = isEnabled
        row.primary = primary.rawValue
        row.floor = floor.rawValue
        if caching != .off { row.caching = caching.proto }
        row.versions = versions.map { version in
            .with {
                $0.state = version.state.proto
                $0.createdAt = version.createdAt
                if let date = version.activatedAt { $0.activatedAt = date }
                if let date = version.expiresAt { $0.expiresAt = date }
            }
        }
        return row
    }
}

extension KeyRevision {
    fileprivate init(_ row: ProtoRevisionRow) { self.init(publication: row.publication, generation: row.generation) }

    fileprivate var proto: ProtoRevisionRow {
        var row = ProtoRevisionRow()
        row.publication = publication
        row.generation = generation
        return row
    }
}

extension Rewrap.Version {
    init(_ row: ProtoRewrapRow.Version) throws(CodecError) {
        self.init(number: KeyVersionNumber(row.number), wrapped: try WrappedKeyMaterial(row.wrapped))
    }

    var proto: ProtoRewrapRow.Version {
        var row = ProtoRewrapRow.Version()
        row.number = number.rawValue
        row.wrapped = wrapped.proto
        return row
    }
}
