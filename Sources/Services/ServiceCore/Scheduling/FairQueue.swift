import DequeModule

/// Deficit round robin: flows take turns, and each gets the same cost served however much it has queued.
package struct FairQueue<Flow: Hashable, Element> {
    fileprivate struct Backlog {
        var entries = Deque<(element: Element, cost: Int)>()
        var deficit: Int
    }

    private let quantum: Int
    private var backlogs: [Flow: Backlog] = [:]
    private var turns = Deque<Flow>()
    package private(set) var count = 0

    /// - Parameter quantum: the cost that a flow may spend in one turn.
    package init(quantum: Int = 1) { self.quantum = max(1, quantum) }

    package var isEmpty: Bool { count == 0 }

    /// Elements of one flow that wait.
    package func count(of flow: Flow) -> Int { backlogs[flow]?.entries.count ?? 0 }

    /// Queues an element behind those of its flow. Bounds are the caller's.
    package mutating func push(_ element: Element, for flow: Flow, cost: Int = 1) {
        if backlogs[flow] == nil { turns.append(flow) }
        backlogs[flow, default: Backlog(deficit: quantum)].entries.append((element, max(1, cost)))
        count += 1
    }

    /// The element whose turn it is.
    package mutating func pop() -> Element? {
        while let flow = turns.first, let index = backlogs.index(forKey: flow),
            let (element, cost) = backlogs.values[index].entries.first
        {
            guard cost <= backlogs.values[index].deficit else {
                backlogs.values[index].deficit += quantum
                turns.removeFirst()
                turns.append(flow)
                continue
            }
            backlogs.values[index].deficit -= cost
            backlogs.values[index].entries.removeFirst()
            count -= 1
            if backlogs.values[index].entries.isEmpty {
                backlogs.remove(at: index)
                turns.removeFirst()
            }
            return element
        }
        return nil
    }
}

extension FairQueue: Sendable where Flow: Sendable, Element: Sendable {}
extension FairQueue.Backlog: Sendable where Element: Sendable {}
