import NodeEndpoints
import ServiceCore
import Serving
import Testing

struct FairQueueTests {
    @Test func `flows get the same cost served, each in its own order`() {
        var queue = FairQueue<String, String>(quantum: 2)
        for number in 1...3 { queue.push("A\(number)", for: "dear", cost: 4) }
        for number in 1...7 { queue.push("b\(number)", for: "cheap") }
        #expect(queue.count == 10 && queue.count(of: "dear") == 3)
        #expect((0..<11).compactMap { _ in queue.pop() }.joined(separator: " ") == "b1 b2 A1 b3 b4 b5 b6 A2 b7 A3")
        #expect(queue.isEmpty && queue.count(of: "dear") == 0)
    }
}

struct FairWindowsTests {
    private typealias Windows = FairWindows<Int>
    private static let (busy, quiet) = (Flow.tenant(1), Flow.tenant(2))
    private var windows = Windows(factor: 4)
    private var now: UInt64 = 1_000_000_000

    private mutating func request(_ items: Int, of flow: Flow = busy, bytes: Int = 1, as waiter: Int = 0) -> Int? {
        windows.request(items, bytes: bytes, of: flow, now: now, waiter: waiter)
    }

    private mutating func finish(_ items: Int, of flow: Flow = busy, cancelled: Int? = nil) -> [Int: Windows.Turn] {
        Dictionary(uniqueKeysWithValues: windows.finish(items, of: flow, now: now) { $0 == cancelled })
    }

    /// Calls that are answered at once, so many periods apart.
    private mutating func calls(_ count: Int = 10, of flow: Flow = quiet, items: Int = 1, apart: UInt64 = 1) {
        for _ in 0..<count {
            now += apart * Windows.period
            #expect(request(items, of: flow) == items)
            _ = finish(items, of: flow)
        }
    }

    /// What the busy tenant would be admitted of 5000 items.
    private var window: Int? {
        var copy = self
        return copy.request(5000)
    }

    @Test mutating func `a tenant that is alone has no window, whatever strangers do`() {
        calls(of: Self.busy)
        #expect(window == 5000)
        calls(of: .principal(7))
        #expect(window == 5000)
        #expect(request(5000, of: .principal(7)) == 1024)
    }

    @Test(arguments: [1, 64]) mutating func `a steady tenant narrows the window while it calls`(demand: Int) {
        calls(items: demand)
        #expect(window == 4 * demand)
        calls(5, of: Self.busy)
        #expect(window == 1024)
        calls(1, of: Self.busy, apart: 6000)
        #expect(window == 5000 && windows.flowCount == 1)
    }

    @Test mutating func `rare calls and one that hangs leave the window wide`() {
        for _ in 0..<20 {
            calls(2)
            calls(2, of: Self.busy, items: 1024)
        }
        #expect(request(1, of: Self.quiet) == 1)
        calls(of: Self.busy, items: 1024)
    }

    @Test mutating func `held calls go on in order, batches in slices, and cancelled ones not at all`() {
        calls()
        #expect([request(9, as: 1), request(1, as: 2), request(1, as: 3), request(3, as: 4)] == [4, 0, 0, 0])
        #expect(request(1, of: Self.quiet) == 1)
        #expect(finish(4) == [1: .run(4)])
        #expect(finish(4, cancelled: 2) == [1: .run(1), 3: .run(1), 4: .run(2)])
        #expect(finish(4) == [4: .run(1)])
        #expect(finish(1) == [:])
        #expect(windows.heldCalls == 0 && window == 4)
    }

    @Test mutating func `a call that waited too long is refused unless it has begun`() {
        calls()
        #expect([request(5, as: 1), request(1, as: 2)] == [4, 0])
        calls(51)
        #expect(request(1, as: 3) == 0)
        #expect(finish(4) == [1: .run(1), 2: .expired, 3: .run(1)])
    }

    @Test mutating func `held bytes are bounded, and full queues keep no light tenant out`() {
        calls()
        for flow in (10..<14).map(Flow.tenant) {
            #expect([request(5, of: flow, bytes: Windows.maximumBytesOfFlow), request(1, of: flow)] == [4, nil])
        }
        #expect([request(5), request(1, of: Self.quiet)] == [nil, 1])
        _ = finish(4, of: .tenant(10))
        #expect(request(5) == 4)
    }

    @Test(arguments: 1...20) mutating func `in any order every call ends and nothing stays behind`(seed: UInt64) {
        var state = seed
        func next(_ bound: Int) -> Int {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return Int(state >> 33) % bound
        }
        var missing: [Int] = []
        var inFlight: [(flow: Flow, items: Int)] = []
        var mostHeld = 0
        while missing.count < 500 || !inFlight.isEmpty {
            now += UInt64(next(1_000_000))
            mostHeld = max(mostHeld, windows.heldCalls)
            if missing.count < 500, inFlight.isEmpty || next(3) == 0 {
                let tenant = next(3)
                let items = 1 + tenant * next(30)
                let admitted = request(items, of: .tenant(tenant), as: missing.count) ?? 0
                missing.append(items - admitted)
                if admitted > 0 { inFlight.append((.tenant(tenant), admitted)) }
                continue
            }
            let (flow, items) = inFlight.remove(at: next(inFlight.count))
            for (call, turn) in finish(items, of: flow).sorted(by: { $0.key < $1.key }) {
                if case .run(let count) = turn {
                    missing[call] -= count
                    inFlight.append((flow, count))
                } else {
                    missing[call] = 0
                }
            }
        }
        calls(1, apart: 100)
        #expect(mostHeld > 0 && Set(missing) == [0] && windows.heldCalls == 0 && windows.flowCount == 1)
    }
}
