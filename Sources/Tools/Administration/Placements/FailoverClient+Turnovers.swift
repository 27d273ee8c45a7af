package import ClientAPI

extension FailoverClient {
    /// Waits until a turnover is complete, or has made no progress for 10 minutes. Returns the last status.
    package func awaitTurnover(of placement: String, from first: Claviger_V1_Epochs) async throws
        -> (status: Claviger_V1_Epochs, isStuck: Bool)
    {
        var status = first
        var changed = ContinuousClock.now
        var isStuck = false
        while !status.complete, !isStuck {
            try await Task.sleep(for: .milliseconds(500))
            let next = try await epochs(of: placement)
            if next != status {
                status = next
                changed = .now
            }
            isStuck = .now - changed > .seconds(600)
        }
        return (status, isStuck)
    }

    /// Attests that a disk of a former holder is destroyed. If the node had other disks only, the error names them.
    package func attestWipe(ofDisk incarnation: UInt32, of node: String, in placement: String) async throws
        -> Claviger_V1_Epochs
    {
        do throws(ClientError) {
            return try await attestWipe(of: node, incarnation: incarnation, in: placement)
        } catch {
            guard error.code == .keyNotFound,
                let advice = await otherIncarnations(than: incarnation, of: node, in: placement)
            else { throw error }
            throw CommandFailure("\(error); \(advice)")
        }
    }

    /// Nil unless the node is a former holder with other disks only.
    private func otherIncarnations(than incarnation: UInt32, of node: String, in placement: String) async -> String? {
        guard let status = try? await epochs(of: placement) else { return nil }
        let listed = Set(status.formerHolders.filter { $0.node == node }.map(\.incarnation))
        guard !listed.isEmpty, !listed.contains(incarnation) else { return nil }
        let options = listed.sorted().map { "--incarnation \(WipeRow.text(ofIncarnation: $0))" }
        return "\(node) is listed, but not with incarnation \(WipeRow.text(ofIncarnation: incarnation)): "
            + "specify \(options.joined(separator: " or "))"
    }
}
