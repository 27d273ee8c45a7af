package import KeyModel
import Raft
import Sovereignty
import SwiftProtobuf

extension WitnessLineage {
    fileprivate init(_ proto: ProtoWitnessLineageRow) {
        self.init(origin: proto.origin, recovery: proto.recovery, claim: proto.claim)
    }

    fileprivate var proto: ProtoWitnessLineageRow {
        .with {
            $0.origin = origin
            $0.recovery = recovery
            $0.claim = claim
        }
    }
}

extension WitnessRecord: StoredRow {
    package init(_ proto: ProtoWitnessRow) throws(CodecError) {
        guard !proto.both || proto.aloneIn.isEmpty else { throw CodecError("a witness's record has two modes") }
        let mode: RegionMode = proto.both ? .both : proto.aloneIn.isEmpty ? .noFailover : .alone(proto.aloneIn)
        self.init(mode: mode, term: proto.term, bothTerm: proto.bothTerm, since: proto.since)
    }

    package var proto: ProtoWitnessRow {
        .with {
            $0.both = mode == .both
            $0.aloneIn = mode.region ?? ""
            $0.term = term
            $0.bothTerm = bothTerm
            $0.since = since
        }
    }
}

extension WitnessCommand {
    init(_ row: ProtoDirectoryCommandRow.GoAlone) {
        self = .goAlone(
            group: row.group, replica: row.replica, term: row.term, lastLogTerm: row.lastLogTerm,
            WitnessLineage(row.lineage))
    }

    init(_ row: ProtoDirectoryCommandRow.ReportBoth) {
        self = .reportBoth(group: row.group, term: row.term, WitnessLineage(row.lineage))
    }

    var proto: ProtoDirectoryCommandRow.OneOf_Body {
        switch self {
        case .goAlone(let group, let replica, let term, let lastLogTerm, let lineage):
            .goAlone(
                .with {
                    $0.group = group
                    $0.replica = replica
                    $0.term = term
                    $0.lastLogTerm = lastLogTerm
                    $0.lineage = lineage.proto
                })
        case .reportBoth(let group, let term, let lineage):
            .reportBoth(
                .with {
                    $0.group = group
                    $0.term = term
                    $0.lineage = lineage.proto
                })
        }
    }
}

extension ModeChange: StoredRow {
    package init(_ proto: ProtoModeChangeRow) throws(CodecError) {
        switch proto.mode {
        case .aloneIn(let region): self = .alone(region: region, term: proto.term, writesUnderWay: proto.writesUnderWay)
        case .both(let lineage): self = .both(term: proto.term, WitnessLineage(lineage))
        case nil: throw CodecError("a change of mode has no mode")
        }
    }

    package var proto: ProtoModeChangeRow {
        var row = ProtoModeChangeRow()
        row.term = term
        switch self {
        case .alone(let region, _, let underWay):
            row.aloneIn = region
            row.writesUnderWay = underWay
        case .both(_, let lineage): row.both = lineage.proto
        }
        return row
    }
}

extension ModeRecord: StoredRow {
    package init(_ proto: ProtoModeRow) {
        self.init()
        aloneIn = proto.aloneIn.isEmpty ? nil : proto.aloneIn
        term = proto.term
        since = proto.since
        if proto.hasLineage { lineage = WitnessLineage(proto.lineage) }
        unshared = UnsharedWrites(runs: proto.unshared.map { .init(lastIndex: $0.lastIndex, count: $0.count) })
        mayLackRevocations = proto.mayLackRevocations
    }

    package var proto: ProtoModeRow {
        var row = ProtoModeRow()
        row.aloneIn = aloneIn ?? ""
        row.term = term
        row.since = since
        row.mayLackRevocations = mayLackRevocations
        if let lineage { row.lineage = lineage.proto }
        row.unshared = unshared.runs.map { run in
            .with {
                $0.lastIndex = run.lastIndex
                $0.count = run.count
            }
        }
        return row
    }
}
