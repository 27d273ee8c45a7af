import Testing
import Transport

@Suite struct BalanceTests {
    /// `calls` is nil for a server that is not ready.
    private func server(_ region: String?, _ calls: Int? = 0) -> Balance.Server {
        Balance.Server(region: region, isReady: calls != nil, callsInFlight: calls ?? 0)
    }

    @Test func `without a balance the order stays, whatever is in flight`() {
        let servers = [server("a", 9), server("a", nil), server("b"), server("a")]
        #expect(Balance.first.order(of: servers) == [0, 2, 3])
    }

    @Test func `the first region's servers come first, by their calls in flight`() {
        let servers = [server("a", 9), server("b"), server("a", 3), server("a", 5)]
        #expect(Balance.region.order(of: servers) == [2, 3, 0, 1])
        #expect(Balance.all.order(of: servers) == [1, 2, 3, 0])
    }

    @Test func `a region keeps its calls while one of its servers is ready`() {
        #expect(Balance.region.order(of: [server("a", nil), server("b"), server("a", 9)]) == [2, 1])
        #expect(
            Balance.region.order(of: [server("a", nil), server("b", 9), server("c"), server("b", 1)]) == [3, 1, 2])
    }

    @Test func `servers of unknown regions share nothing`() {
        #expect(Balance.region.order(of: [server(nil, 9), server(nil)]) == [0, 1])
    }

    @Test func `each of the least busy servers wins one draw`() {
        let servers = [server("a", 1), server("a", 2), server("a", 1), server("b", 1), server("a", 1)]
        let orders = (0..<3).map { drawn in
            Balance.region.order(of: servers) { count in
                #expect(count == 3)
                return drawn
            }
        }
        #expect(orders == [[0, 2, 4, 1, 3], [2, 0, 4, 1, 3], [4, 0, 2, 1, 3]])
    }

    @Test(arguments: Balance.allCases)
    func `no server is chosen if none is ready`(balance: Balance) {
        #expect(balance.order(of: []).isEmpty)
        #expect(balance.order(of: [server("a", nil)]).isEmpty)
    }
}
