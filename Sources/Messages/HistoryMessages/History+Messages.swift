package import ClientMessages
import FoundationEssentials
package import KeyModel

extension TrailPlace {
    /// Nil for an absent or malformed message.
    package init?(_ message: Claviger_V1_TrailPlace) {
        guard let mark = MarkID(message.mark) else { return nil }
        self.init(mark: mark, number: message.number, index: message.index)
    }

    package var message: Claviger_V1_TrailPlace {
        var message = Claviger_V1_TrailPlace()
        message.mark = Data(mark.bytes)
        message.number = number
        message.index = index
        return message
    }
}

extension Trail {
    package init(_ message: Claviger_V1_Trail) {
        let marks = message.marks.compactMap { mark in
            MarkID(mark.id).map { Mark(id: $0, term: mark.term, first: mark.first, last: mark.last) }
        }
        self.init(root: MarkID(message.root), dropped: message.dropped, marks: marks)
    }

    package var message: Claviger_V1_Trail {
        var message = Claviger_V1_Trail()
        message.root = Data(root?.bytes ?? [])
        message.dropped = dropped
        message.marks = marks.map { mark in
            var sent = Claviger_V1_Trail.Mark()
            sent.id = Data(mark.id.bytes)
            sent.term = mark.term
            sent.first = mark.first
            sent.last = mark.last
            return sent
        }
        return message
    }
}

extension KnownHistory {
    /// It lacks the pending steps, and all of a source that judging it does not need.
    package init(_ message: Claviger_V1_History) {
        self.init(trail: Trail(message.trail))
        ledger.branches = message.branches.compactMap(Branch.init(_:))
        ledger.sources = message.sources.compactMap(MergeSource.init(_:))
        ledger.warnings = message.warnings
        ledger.raised = message.warningsRaised
        ledger.acknowledged = message.warningsAcknowledged
    }

    package var message: Claviger_V1_History {
        var message = Claviger_V1_History()
        message.trail = trail.message
        message.branches = ledger.branches.map(\.message)
        message.sources = ledger.sources.map(\.message)
        message.warnings = ledger.warnings
        message.warningsRaised = ledger.raised
        message.warningsAcknowledged = ledger.acknowledged
        return message
    }
}

extension LostWrite {
    /// Nil if its place or one of its steps is malformed.
    package init?(_ message: Claviger_V1_RepeatWritesRequest.Write) {
        let steps = message.steps.compactMap(RedoStep.init(text:))
        let place = TrailPlace(message.place)
        guard steps.count == message.steps.count, message.hasPlace == (place != nil) else { return nil }
        self.init(at: place, steps: steps, warning: message.warning)
    }

    package var message: Claviger_V1_RepeatWritesRequest.Write {
        var message = Claviger_V1_RepeatWritesRequest.Write()
        if let place { message.place = place.message }
        message.steps = steps.map(\.text)
        message.warning = warning
        return message
    }
}

extension Branch {
    fileprivate init?(_ message: Claviger_V1_History.Branch) {
        guard let mark = MarkID(message.mark) else { return nil }
        let bounds = message.repeatedRuns
        let runs = stride(from: 1, to: bounds.count, by: 2).compactMap { place in
            bounds[place - 1] <= bounds[place] ? bounds[place - 1]...bounds[place] : nil
        }
        self.init(mark: mark, repeated: runs)
        mergedThrough = message.mergedThrough
        discardedThrough = message.discardedThrough
    }

    fileprivate var message: Claviger_V1_History.Branch {
        var message = Claviger_V1_History.Branch()
        message.mark = Data(mark.bytes)
        message.mergedThrough = mergedThrough
        message.discardedThrough = discardedThrough
        message.repeatedRuns = repeated.flatMap { [$0.lowerBound, $0.upperBound] }
        return message
    }
}

extension MergeSource {
    fileprivate init?(_ message: Claviger_V1_History.Source) {
        guard let name = SourceName(message.name) else { return nil }
        self.init(name, digest: [UInt8](message.digest), end: TrailPlace(message.end))
        state = State(rawValue: UInt32(clamping: message.state.rawValue)) ?? .waiting
    }

    fileprivate var message: Claviger_V1_History.Source {
        var message = Claviger_V1_History.Source()
        message.name = name.description
        message.digest = Data(digest)
        if let end { message.end = end.message }
        message.state = Claviger_V1_History.Source.State(rawValue: Int(state.rawValue)) ?? .waiting
        return message
    }
}
