import FederationHarness

/// Checks of the times in which neither region of a placement may go on.
extension RunChecker {
    /// A fault is noted before its signal is sent, and a busy machine stretches that moment.
    private static let onset: Int64 = 2_000_000_000

    /// Checks that no key is made, and that a node which starts meanwhile serves nothing. Its rows may be of any age.
    mutating func checkStandstills() {
        for standstill in record.standstills {
            let done = record.calls.filter { call in
                call.isDone && call.placement == standstill.name && call.end ?? .max < standstill.until
            }
            let words = "while no region of \(standstill.name) could go on, since \(RunTime.text(standstill.from))"
            for call in done where call.load == .writes && call.start > standstill.from + Self.onset {
                report(.writtenWithoutQuorum, "\(call.words) made \(call.subject) \(words)", call.number)
            }
            for start in record.events where start.kind == .nodeStarted && start.at >= standstill.from {
                for call in done where call.isCrypto && call.start >= start.at {
                    guard let node = call.node, start.nodes.contains(node) else { continue }
                    report(.servedWithoutQuorum, "\(node) started and served \(call.words) \(words)", call.number)
                }
            }
        }
    }
}
