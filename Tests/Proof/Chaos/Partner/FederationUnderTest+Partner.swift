package import FederationHarness
import Synchronization

extension Scenario {
    /// What the partner's federation is started for: it has no loads and no schedule of its own.
    var ofPartner: Scenario? {
        partner.map { Scenario(name: name, title: title, topology: $0.topology, loads: [], length: length) }
    }
}

extension FederationUnderTest {
    package var partner: (any SystemUnderTest)? { subscriber }

    func startPartner() async throws {
        subscriber?.observe { [clock] event in
            // The leaders of two directories would look like rivals.
            guard event.group != NodeStatusClient.directory else { return }
            clock.tell(
                event.kind, event.text, nodes: event.nodes, group: event.group, term: event.term, signal: event.signal)
        }
        try await subscriber?.start()
    }

    package func preparePartnerLoad() async throws {
        guard let subscriber, let partnership = scenario.partner else { return }
        let load = try await PartnerLoad(PartnerLink(owner: self, subscriber: subscriber, partnership: partnership))
        state.withLock { $0.partnerLoad = load }
    }

    package func finishPartnerLoad() async throws -> RunRecord.PartnerRun? {
        guard let subscriber, let load = state.withLock({ $0.partnerLoad }) else { return nil }
        try await subscriber.start(subscriber.nodes)
        return try await load.finish()
    }
}
