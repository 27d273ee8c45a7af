/// Which messages arrive, and when. It decides; the world delivers.
struct SimulatedNetwork {
    /// By sender and receiver, node numbers from 1: how many cuts lie on the way.
    private var cuts: [Int]
    /// By sender: until when its messages are held back.
    private var cloggedUntil: [UInt64]
    /// By sender and receiver: when the last message arrives, so that a link without reordering keeps the order.
    private var lastArrival: [UInt64]
    /// By sender and receiver: whether the sender does not know where the other listens.
    private var unknown: [Bool]
    /// By sender and receiver: whether a disaster has parted them. The end of the trouble does not mend that.
    private var severed: [Bool]
    /// Whether long delays, while they are on, hit every message.
    var delaysEveryMessage = false
    private let size: Int
    private let latency: RandomStream
    private let loss: RandomStream
    private let duplication: RandomStream
    private let longDelays: RandomStream

    init(nodes: Int, streams: RandomStreams) {
        latency = streams[.latency]
        loss = streams[.loss]
        duplication = streams[.duplication]
        longDelays = streams[.longDelays]
        size = nodes + 1
        cuts = Array(repeating: 0, count: size * size)
        unknown = Array(repeating: false, count: size * size)
        severed = unknown
        lastArrival = Array(repeating: 0, count: size * size)
        cloggedUntil = Array(repeating: 0, count: size)
    }

    func isCut(_ from: Int, _ to: Int) -> Bool { isBroken(from, to) || isUnknown(from, to) }

    /// Whether no packet gets through, whatever the sender knows.
    func isBroken(_ from: Int, _ to: Int) -> Bool { cuts[from * size + to] > 0 || severed[from * size + to] }

    func isUnknown(_ from: Int, _ to: Int) -> Bool { unknown[from * size + to] }

    mutating func setSevered(_ one: Int, _ other: Int, _ isSevered: Bool) {
        severed[one * size + other] = isSevered
        severed[other * size + one] = isSevered
    }

    mutating func setUnknown(_ from: Int, _ to: Int, _ isUnknown: Bool) { unknown[from * size + to] = isUnknown }

    /// Whether every message takes its ordinary time.
    func isOpen(_ now: UInt64) -> Bool {
        !unknown.contains(true) && !cuts.contains { $0 > 0 } && !cloggedUntil.contains { $0 > now }
    }

    mutating func cut(_ from: Int, _ to: Int) { cuts[from * size + to] += 1 }
    mutating func mend(_ from: Int, _ to: Int) { cuts[from * size + to] = max(0, cuts[from * size + to] - 1) }
    mutating func clog(_ node: Int, until time: UInt64) { cloggedUntil[node] = max(cloggedUntil[node], time) }

    mutating func heal() {
        for place in cuts.indices { cuts[place] = 0 }
        for place in cloggedUntil.indices { cloggedUntil[place] = 0 }
    }

    /// When copies of a message that leaves now arrive; none if it is lost.
    mutating func arrivals(_ from: Int, _ to: Int, now: UInt64, distance: UInt64, faults: Faults) -> [UInt64] {
        guard !isCut(from, to) else { return [] }
        if faults.contains(.loss), loss.draw(below: 20) == 0 { return [] }
        var copies = 1
        if faults.contains(.duplication), duplication.draw(below: 25) == 0 { copies = 2 }
        var times: [UInt64] = []
        for copy in 0..<copies {
            let random = copy == 0 ? latency : duplication
            var delay = distance / 2 + UInt64(random.draw(below: Int(distance) + 1))
            if faults.contains(.longDelays), delaysEveryMessage || longDelays.draw(below: 60) == 0 {
                delay += longDelays.milliseconds(0..<10_000)
            }
            var time = max(now, cloggedUntil[from]) + delay
            if !faults.contains(.reordering), !faults.contains(.longDelays) {
                time = max(time, lastArrival[from * size + to])
                lastArrival[from * size + to] = time
            }
            times.append(time)
        }
        return times
    }
}
