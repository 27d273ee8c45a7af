import FederationHarness
import Topology
import YAMLGuard

extension ScenarioReader {
    /// Reads what a placement in two regions is to reach.
    func wait(for object: YAMLValue, state value: YAMLValue) throws(DocumentError) -> Fault {
        let name = try placement(object)
        guard let rule = topology.placement(named: name), rule.hasTwoRegions else {
            throw object.error("'\(name)' is not in two regions")
        }
        let states: [RegionState] =
            [.both, .alone(nil), .stale(nil)] + rule.regions.flatMap { [.alone($0), .stale($0)] }
        let text = try value.text()
        guard let state = states.first(where: { $0.text == text }) else {
            throw value.error("there is no state '\(text)'; \(KnownWords.help(for: text, among: states.map(\.text)))")
        }
        return .waitFor(placement: name, state)
    }
}
