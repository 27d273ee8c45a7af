/// Elements in an order that the caller knows, in short runs: a change moves or copies one run and not all elements.
///
/// Each `isBefore` holds for the elements up to some place, and names the place behind them.
struct SortedList<Element: Sendable>: Sendable {
    private static var longestRun: Int { 512 }

    /// None is empty.
    private var runs: [[Element]]

    init(sorted elements: [Element] = []) {
        runs = stride(from: 0, to: elements.count, by: Self.longestRun).map {
            Array(elements[$0...].prefix(Self.longestRun))
        }
    }

    var isEmpty: Bool { runs.isEmpty }
    var first: Element? { runs.first?.first }
    var last: Element? { runs.last?.last }
    var all: [Element] { runs.flatMap { $0 } }

    mutating func insert(_ element: Element, behind isBefore: (Element) -> Bool) {
        guard !runs.isEmpty else { return runs.append([element]) }
        let (run, offset) = place(behind: isBefore)
        runs[run].insert(element, at: offset)
        guard runs[run].count > Self.longestRun else { return }
        let upper = Array(runs[run][(Self.longestRun / 2)...])
        runs[run].removeLast(upper.count)
        runs.insert(upper, at: run + 1)
    }

    /// For an element that comes after all others.
    mutating func append(_ element: Element) {
        guard !runs.isEmpty, runs[runs.count - 1].count < Self.longestRun else { return runs.append([element]) }
        runs[runs.count - 1].append(element)
    }

    /// For a list that is not empty.
    mutating func removeFirst() {
        runs[0].removeFirst()
        if runs[0].isEmpty { runs.removeFirst() }
    }

    /// Removes the element at the place, which the caller knows to be there.
    mutating func remove(behind isBefore: (Element) -> Bool) {
        let (run, offset) = place(behind: isBefore)
        runs[run].remove(at: offset)
        if runs[run].isEmpty { runs.remove(at: run) }
    }

    /// Replaces the element at the place, which the caller knows to be there.
    mutating func replace(behind isBefore: (Element) -> Bool, with element: Element) {
        let (run, offset) = place(behind: isBefore)
        runs[run][offset] = element
    }

    /// Visits the elements from the place on, until `visit` says false.
    func walk(behind isBefore: (Element) -> Bool, while visit: (Element) -> Bool) {
        guard !runs.isEmpty else { return }
        let (first, offset) = place(behind: isBefore)
        for run in first..<runs.count {
            for element in runs[run][(run == first ? offset : 0)...] where !visit(element) { return }
        }
    }

    /// The offset is the end of a run in the last one only.
    private func place(behind isBefore: (Element) -> Bool) -> (run: Int, offset: Int) {
        let run = Self.bisect(runs.count - 1) { isBefore(runs[$0][runs[$0].count - 1]) }
        let elements = runs[run]
        return (run, Self.bisect(elements.count) { isBefore(elements[$0]) })
    }

    private static func bisect(_ count: Int, _ isBefore: (Int) -> Bool) -> Int {
        var low = 0
        var high = count
        while low < high {
            let middle = low + (high - low) / 2
            if isBefore(middle) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
