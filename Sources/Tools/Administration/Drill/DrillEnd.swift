package import ClientAPI

/// Ends the silence that a hard drill has ordered.
package struct DrillEnd {
    /// What one node has answered.
    package struct Row: Encodable, Sendable {
        package let node: String
        package let state: String
    }

    /// By the name of the node.
    package let rows: [Row]
    /// False if a node may still be silent.
    package let hasReachedAll: Bool

    /// Tells all nodes, or only the one that the client calls.
    package init(atOneNode: Bool, by client: FailoverClient) async throws {
        // A silent node does not describe the federation, and a call to the one endpoint requires no name.
        let nodes = atOneNode ? [""] : try await client.describeFederation().nodes.map(\.name)
        let answers: [(row: Row, isTold: Bool)] = await withTaskGroup(of: (row: Row, isTold: Bool).self) { group in
            for node in nodes { group.addTask { await Self.end(at: node, client) } }
            return await group.reduce(into: []) { $0.append($1) }
        }
        rows = answers.map(\.row).sorted { $0.node < $1.node }
        hasReachedAll = answers.allSatisfy(\.isTold)
    }

    private static func end(at node: String, _ client: FailoverClient) async -> (row: Row, isTold: Bool) {
        do {
            let ending = try await client.endSilence(of: node)
            return (Row(node: node, state: ending.isEndedNow ? "silence ended" : "was not silent"), true)
        } catch {
            let isTooOld = error.code == .unsupported
            return (Row(node: node, state: isTooOld ? "was not silent" : "not told: \(error)"), isTooOld)
        }
    }
}
