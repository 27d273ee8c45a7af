/// What a placement has done about the writes of one mark that its own trail lacks.
package struct Branch: Hashable, Sendable {
    /// The most runs of repeated writes. With these a branch fits into one log entry.
    package static let maximumRuns = 4096

    package let mark: MarkID
    /// A source with the writes up to this index was merged; zero for none.
    package var mergedThrough: UInt64 = 0
    /// The backups that end at or before this index were discarded; zero for none.
    package var discardedThrough: UInt64 = 0
    /// The indexes of the writes that need no redo any more, in ascending runs that do not touch.
    package private(set) var repeated: [ClosedRange<UInt64>] = []

    package init(mark: MarkID, repeated: [ClosedRange<UInt64>] = []) {
        self.mark = mark
        noteRepeated(repeated)
    }

    /// Whether the write with this index needs no redo any more.
    package func hasRepeated(_ index: UInt64) -> Bool { repeated.contains { $0.contains(index) } }

    mutating func noteRepeated(_ added: [ClosedRange<UInt64>]) {
        var runs: [ClosedRange<UInt64>] = []
        for run in (repeated + added).sorted(by: { $0.lowerBound < $1.lowerBound }) {
            // Beyond the limit the last run grows over its gaps. To forget runs would make every plan repeat them.
            guard let last = runs.last, runs.count == Self.maximumRuns || last.touches(later: run) else {
                runs.append(run)
                continue
            }
            runs[runs.count - 1] = last.lowerBound...max(last.upperBound, run.upperBound)
        }
        repeated = runs
    }

    mutating func absorb(_ other: Branch) {
        mergedThrough = max(mergedThrough, other.mergedThrough)
        discardedThrough = max(discardedThrough, other.discardedThrough)
        noteRepeated(other.repeated)
    }
}

extension ClosedRange<UInt64> {
    fileprivate func touches(later run: Self) -> Bool {
        run.lowerBound <= upperBound || run.lowerBound - upperBound == 1
    }
}
