import Sovereignty

extension Jurisdictions {
    /// What is wrong with the list, or nil. It may not be empty: a place under nobody's law is a mistake.
    package static func problem(_ list: [String]) -> Refusal? {
        guard !list.isEmpty else { return Refusal(.noJurisdictions) }
        guard list.count <= most else { return Refusal(.tooManyJurisdictions, .count(most)) }
        guard list.allSatisfy(NameRules.isJurisdiction) else {
            return Refusal(.malformedJurisdiction)
        }
        let sorted = list.sorted(by: NameRules.precedes)
        let repeated = zip(sorted, sorted.dropFirst()).contains { NameRules.same($0, $1) }
        return repeated ? Refusal(.duplicateJurisdiction) : nil
    }
}
