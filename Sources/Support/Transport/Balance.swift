/// Over which of several equivalent servers a client spreads its calls.
package enum Balance: String, CaseIterable, Sendable {
    /// Each call goes to the first server that is ready.
    case first
    /// Calls are spread over the servers of the first region that has one ready.
    case region
    /// Calls are spread over all servers that are ready.
    case all

    /// What a client knows of a server when it begins a call.
    package struct Server: Sendable {
        /// Nil if it is not known. Such a server shares its region with no other.
        package var region: String?
        package var isReady: Bool
        /// This client's calls that the server has not answered yet.
        package var callsInFlight: Int

        package init(region: String?, isReady: Bool, callsInFlight: Int) {
            self.region = region
            self.isReady = isReady
            self.callsInFlight = callsInFlight
        }
    }

    /// The indices of the servers that are ready, in the order in which a call should try them.
    ///
    /// Of those that share the calls, the one with the fewest in flight comes first. Chance decides a tie, because
    /// with a fixed order a client that makes one call at a time would use only one server.
    ///
    /// - Parameters:
    ///   - servers: in the order of preference.
    ///   - draw: returns a number from zero to below its argument.
    package func order(of servers: [Server], draw: (Int) -> Int = { Int.random(in: 0..<$0) }) -> [Int] {
        let ready = servers.indices.filter { servers[$0].isReady }
        var sharing = pool(among: ready, of: servers)
        let others = ready.filter { !sharing.contains($0) }
        sharing.sort { (servers[$0].callsInFlight, $0) < (servers[$1].callsInFlight, $1) }
        let fewest = sharing.first.map { servers[$0].callsInFlight }
        let tied = sharing.count { servers[$0].callsInFlight == fewest }
        if tied > 1 {
            let chosen = sharing.remove(at: draw(tied))
            sharing.insert(chosen, at: 0)
        }
        return sharing + others
    }

    /// Those of the ready servers that share the calls.
    private func pool(among ready: [Int], of servers: [Server]) -> [Int] {
        switch self {
        case .first: return []
        case .all: return ready
        case .region:
            // A region keeps the rank of its first server while that one is away.
            for (index, server) in servers.enumerated() {
                let members = ready.filter {
                    $0 == index || (server.region != nil && servers[$0].region == server.region)
                }
                if !members.isEmpty { return members }
            }
            return []
        }
    }
}
