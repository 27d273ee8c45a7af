import FoundationEssentials
package import KeyModel

extension TrailPlace {
    init(_ proto: ProtoTrailPlaceRow) throws(CodecError) {
        self.init(mark: try required(MarkID(proto.mark), "a mark"), number: proto.number, index: proto.index)
    }

    var proto: ProtoTrailPlaceRow {
        var row = ProtoTrailPlaceRow()
        row.mark = Data(mark.bytes)
        row.number = number
        row.index = index
        return row
    }
}

extension Trail.Mark {
    fileprivate init(_ proto: ProtoMarkRow) throws(CodecError) {
        let id = try required(MarkID(proto.id), "a mark")
        self.init(id: id, term: proto.term, first: proto.first, last: proto.last)
    }

    fileprivate var proto: ProtoMarkRow {
        var row = ProtoMarkRow()
        row.id = Data(id.bytes)
        row.term = term
        row.first = first
        row.last = last
        return row
    }
}

extension TrailHead: StoredRow {
    package init(_ proto: ProtoMarkRow) throws(CodecError) {
        let mark = try Trail.Mark(proto)
        self.init(term: mark.term, mark: mark.id, first: mark.first, last: mark.last)
    }

    package var proto: ProtoMarkRow { Trail.Mark(id: mark, term: term, first: first, last: last).proto }
}

extension Trail: StoredRow {
    package init(_ proto: ProtoTrailRow) throws(CodecError) {
        self.init(root: MarkID(proto.root), dropped: proto.dropped, marks: try proto.marks.map(Mark.init(_:)))
    }

    package var proto: ProtoTrailRow {
        var row = ProtoTrailRow()
        row.root = Data(root?.bytes ?? [])
        row.dropped = dropped
        row.marks = marks.map(\.proto)
        return row
    }
}

extension Branch {
    init(_ proto: ProtoBranchRow) throws(CodecError) {
        var runs: [ClosedRange<UInt64>] = []
        for place in stride(from: 1, to: proto.repeatedRuns.count, by: 2) {
            let first = (runs.last?.upperBound ?? 0) &+ proto.repeatedRuns[place - 1]
            let last = first &+ proto.repeatedRuns[place]
            runs.append(try required(first <= last ? first...last : nil, "a run of repeated writes"))
        }
        self.init(mark: try required(MarkID(proto.mark), "a mark"), repeated: runs)
        mergedThrough = proto.mergedThrough
        discardedThrough = proto.discardedThrough
    }

    var proto: ProtoBranchRow {
        var row = ProtoBranchRow()
        row.mark = Data(mark.bytes)
        row.mergedThrough = mergedThrough
        row.discardedThrough = discardedThrough
        for (run, endBefore) in zip(repeated, [0] + repeated.map(\.upperBound)) {
            row.repeatedRuns += [run.lowerBound - endBefore, run.upperBound - run.lowerBound]
        }
        return row
    }
}

extension SourceName {
    init(stored text: String) throws(CodecError) { self = try required(SourceName(text), "the name of a source") }
}

extension MergeSource {
    fileprivate init(_ proto: ProtoSourceRow) throws(CodecError) {
        let end = proto.hasEnd ? try TrailPlace(proto.end) : nil
        self.init(try SourceName(stored: proto.name), digest: [UInt8](proto.digest), end: end)
        generation = proto.generation
        epochKeys = proto.epochKeys.map { EpochKey(number: EpochNumber($0.number), checkValue: [UInt8]($0.checkValue)) }
        state = try required(State(rawValue: proto.state), "the state of a source")
        approvers = ApproverSet(proto.approvers)
        permits = try proto.permits.map { row throws(CodecError) in
            Permit(requester: row.requester, grantedAt: try time(row.grantedAt))
        }
    }

    fileprivate var proto: ProtoSourceRow {
        var row = ProtoSourceRow()
        row.name = name.description
        row.digest = Data(digest)
        if let end { row.end = end.proto }
        row.generation = generation
        row.epochKeys = epochKeys.map { key in
            var stored = ProtoSourceRow.EpochKey()
            stored.number = key.number.rawValue
            stored.checkValue = Data(key.checkValue)
            return stored
        }
        row.state = state.rawValue
        if approvers != ApproverSet() { row.approvers = approvers.proto }
        row.permits = permits.map { permit in
            var stored = ProtoSourceRow.Permit()
            stored.requester = permit.requester
            stored.grantedAt = permit.grantedAt
            return stored
        }
        return row
    }
}

extension RedoStep {
    fileprivate init(stored text: String) throws(CodecError) {
        self = try required(RedoStep(text: text), "a step of a redo")
    }
}

extension LostWrite {
    init(_ proto: ProtoLostWriteRow) throws(CodecError) {
        let place = proto.hasPlace ? try TrailPlace(proto.place) : nil
        self.init(at: place, steps: try proto.steps.map(RedoStep.init(stored:)), warning: proto.warning)
    }

    var proto: ProtoLostWriteRow {
        var row = ProtoLostWriteRow()
        if let place { row.place = place.proto }
        row.steps = steps.map(\.text)
        row.warning = warning
        return row
    }
}

extension HistoryLedger: StoredRow {
    package init(_ proto: ProtoLedgerRow) throws(CodecError) {
        self.init()
        sources = try proto.sources.map(MergeSource.init(_:))
        branches = try proto.branches.map(Branch.init(_:))
        pendingSteps = try proto.pendingSteps.map(RedoStep.init(stored:))
        warnings = proto.warnings
        raised = proto.raised
        acknowledged = proto.acknowledged
        raisedWhileOpen = proto.raisedWhileOpen
        replacedMarks = try proto.replacedMarks.map(Trail.Mark.init(_:))
        wentBackAt = proto.wentBackAt
        arrivingKeys = try proto.arrivingKeys.map { row throws(CodecError) in
            ArrivingKey(try required(KeyID([UInt8](row.id)), "the ID of a key"), versions: row.versions)
        }
    }

    package var proto: ProtoLedgerRow {
        var row = ProtoLedgerRow()
        row.sources = sources.map(\.proto)
        row.branches = branches.map(\.proto)
        row.pendingSteps = pendingSteps.map(\.text)
        row.warnings = warnings
        row.raised = raised
        row.acknowledged = acknowledged
        row.raisedWhileOpen = raisedWhileOpen
        row.replacedMarks = replacedMarks.map(\.proto)
        row.wentBackAt = wentBackAt
        row.arrivingKeys = arrivingKeys.map { key in
            var stored = ProtoLedgerRow.ArrivingKey()
            stored.id = Data(key.id.bytes)
            stored.versions = key.versions
            return stored
        }
        return row
    }
}

extension HistoryCommand {
    init(_ row: ProtoHistoryCommandRow) throws(CodecError) {
        let name = { () throws(CodecError) in try SourceName(stored: row.name) }
        let node = try required(UInt16(exactly: row.node), "the number of a node")
        switch row.kind {
        case 1: self = .noteRemnant(try MergeSource(row.source), node: node, region: row.region)
        case 2: self = .forgetRemnant(try name(), node: node)
        case 3: self = .noteBackup(try MergeSource(row.source), custodians: row.custodians, time: row.time)
        case 4: self = .redo(try row.writes.map(LostWrite.init(_:)))
        case 5: self = .acknowledge(raised: row.number)
        case 6: self = .awaitSources(attempt: row.number)
        case 7: self = .conclude(attempt: row.number)
        case 8: self = .giveWay(to: try name(), digest: [UInt8](row.digest))
        case 9: self = .beginMerge(try name(), digest: [UInt8](row.digest))
        case 10: self = .finishMerge(try name(), trail: try Trail(row.trail), isComplete: row.complete)
        case 11: self = .discard(try name(), digest: [UInt8](row.digest))
        default: throw CodecError("a command about histories is of a kind that is not known here")
        }
    }

    var proto: ProtoHistoryCommandRow {
        var row = ProtoHistoryCommandRow()
        switch self {
        case .noteRemnant(let source, let node, let region):
            row.kind = 1
            row.source = source.proto
            row.node = UInt32(node)
            row.region = region
        case .forgetRemnant(let name, let node):
            row = Self.row(2, about: name)
            row.node = UInt32(node)
        case .noteBackup(let source, let custodians, let time):
            row.kind = 3
            row.source = source.proto
            row.custodians = custodians
            row.time = time
        case .redo(let writes):
            row.kind = 4
            row.writes = writes.map(\.proto)
        case .acknowledge(let raised): row = Self.row(5, number: raised)
        case .awaitSources(let attempt): row = Self.row(6, number: attempt)
        case .conclude(let attempt): row = Self.row(7, number: attempt)
        case .giveWay(let name, let digest): row = Self.row(8, about: name, digest: digest)
        case .beginMerge(let name, let digest): row = Self.row(9, about: name, digest: digest)
        case .finishMerge(let name, let trail, let isComplete):
            row = Self.row(10, about: name)
            row.trail = trail.proto
            row.complete = isComplete
        case .discard(let name, let digest): row = Self.row(11, about: name, digest: digest)
        }
        return row
    }

    private static func row(_ kind: UInt32, about name: SourceName? = nil, digest: [UInt8] = [], number: UInt64 = 0)
        -> ProtoHistoryCommandRow
    {
        var row = ProtoHistoryCommandRow()
        row.kind = kind
        row.name = name?.description ?? ""
        row.digest = Data(digest)
        row.number = number
        return row
    }
}
