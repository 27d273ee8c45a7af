/// Numbers of a secret's versions, as runs.
package struct VersionSet: Hashable, Sendable, CustomStringConvertible {
    /// Ascending, with a gap between any two.
    package private(set) var runs: [ClosedRange<UInt64>] = []

    package init(_ numbers: some Sequence<UInt64>) {
        for number in numbers.sorted() {
            if let last = runs.last, number - last.upperBound <= 1 {
                runs[runs.count - 1] = last.lowerBound...number
            } else {
                runs.append(number...number)
            }
        }
    }

    /// The numbers from 1 to `last`.
    package init(through last: UInt64) { runs = last == 0 ? [] : [1...last] }

    package var isEmpty: Bool { runs.isEmpty }

    /// Whether a run has the number.
    package func contains(_ number: UInt64) -> Bool { runs.contains { $0.contains(number) } }

    /// As `1-3+7`: one word without a comma, for commands, rows and audit records.
    package var text: String { runs.map(Self.text(of:)).joined(separator: "+") }

    /// As `1-3, 7`.
    package var description: String { runs.map(Self.text(of:)).joined(separator: ", ") }

    /// Nil unless `text` can have made it.
    package init?(text: String) {
        for run in text.utf8.split(separator: UInt8(ascii: "+")) {
            let ends = run.split(separator: UInt8(ascii: "-")).map { UInt64(String(decoding: $0, as: UTF8.self)) }
            guard case let first?? = ends.first, case let last?? = ends.last, first <= last,
                runs.last.map({ $0.upperBound < first && first - $0.upperBound > 1 }) ?? true
            else { return nil }
            runs.append(first...last)
        }
        guard self.text.utf8.elementsEqual(text.utf8) else { return nil }
    }

    /// The same numbers in sets whose texts have at most this many bytes, or one run each.
    package func split(textBytes: Int) -> [VersionSet] {
        var sets: [VersionSet] = []
        var room = 0
        for run in runs {
            let length = Self.text(of: run).utf8.count + 1
            if length > room {
                sets.append(VersionSet(through: 0))
                room = textBytes + 1
            }
            sets[sets.count - 1].runs.append(run)
            room -= length
        }
        return sets
    }

    private static func text(of run: ClosedRange<UInt64>) -> String {
        run.lowerBound == run.upperBound ? "\(run.lowerBound)" : "\(run.lowerBound)-\(run.upperBound)"
    }
}
