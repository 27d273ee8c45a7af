/// Words of which one must be written, for whoever wrote another.
package enum KnownWords {
    /// `did you mean 'tenant'? expected one of: placement, tenant, name`; without the question where nothing is near.
    package static func help(for word: String, among known: [String]) -> String {
        let list = "expected one of: \(known.joined(separator: ", "))"
        return nearest(to: word, among: known).map { "did you mean '\($0)'? \(list)" } ?? list
    }

    /// The known word that a slip of the hand turns into this one; the first of several.
    package static func nearest(to word: String, among known: [String]) -> String? {
        let letters = letters(of: word)
        guard !letters.isEmpty, letters.count <= 64 else { return nil }
        let ranked = known.map { (word: $0, slips: slips(from: letters, to: self.letters(of: $0))) }
        guard let best = ranked.min(by: { $0.slips < $1.slips }) else { return nil }
        // One letter makes another word of a short one: `uk` is not a slip for `us`.
        return best.slips <= (letters.count < 3 ? 0 : letters.count < 6 ? 1 : 2) ? best.word : nil
    }

    /// Capitals, `-`, `_` and spaces are habits, not slips.
    private static func letters(of word: String) -> [Character] {
        word.lowercased().filter { !"-_ ".contains($0) }.map(\.self)
    }

    /// Letters that are missing, in excess, wrong or changed with the next one (optimal string alignment).
    private static func slips(from word: [Character], to other: [Character]) -> Int {
        var before: [Int] = []
        var last = Array(0...other.count)
        for (row, letter) in word.enumerated() {
            var next = [row + 1]
            for (column, wanted) in other.enumerated() {
                var least = min(last[column] + (letter == wanted ? 0 : 1), last[column + 1] + 1, next[column] + 1)
                if row > 0, column > 0, letter == other[column - 1], word[row - 1] == wanted {
                    least = min(least, before[column - 1] + 1)
                }
                next.append(least)
            }
            before = last
            last = next
        }
        return last[other.count]
    }
}
