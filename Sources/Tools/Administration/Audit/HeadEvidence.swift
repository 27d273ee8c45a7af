package import AuditFormats
package import ClientAPI
import FoundationEssentials

/// The heads and keys that holders know. Every holder is asked, so that none can pass off an old head as its latest.
package struct HeadEvidence {
    package var keys: [HeadKey] = []
    package var heads: [SignedHead] = []

    /// - Parameter fresh: first has each node of the sources anchor what it has written.
    package init(of sources: [AuditSource], fresh: Bool, by client: FailoverClient) async throws {
        let sources = sources.filter { !$0.placement.isEmpty }
        let placements = try await client.describeFederation().placements
        let holders = placements.filter { sources.map(\.placement).contains($0.name) }.flatMap { placement in
            placement.allHolders.map { AuditSource(node: $0, placement: placement.name) }
        }
        for source in sources where fresh {
            do throws(ClientError) {
                _ = try await client.auditHeads(of: source.placement, node: source.node, fresh: true)
            } catch {
                Invocation.notify("\(source): no fresh head: \(error)")
            }
        }
        let asked = sources + (client.asksOthers ? holders.filter { !sources.contains($0) } : [])
        for name in Set(sources.map(\.placement)).sorted() {
            let agreed = try await Self.agreement(
                of: asked.filter { $0.placement == name }, holders: holders.filter { $0.placement == name }, by: client)
            keys += agreed.keys.filter { !keys.contains($0) }
            heads += agreed.heads
        }
        guard !heads.isEmpty else { throw CommandFailure("no holder has returned a signed head") }
        let signed = heads.filter(\.isHolder).compactMap { HeadStatement(text: $0.statement) }
        for holder in holders
        where !signed.contains(where: { $0.node == holder.node && $0.placement == holder.placement }) {
            Invocation.notify("\(holder): this holder has no signed head yet, and therefore no public key")
        }
    }

    /// Asks the nodes of one placement, and again while they differ in keys: a first head takes a moment to reach all.
    private static func agreement(
        of sources: [AuditSource], holders: [AuditSource], by client: FailoverClient
    ) async throws -> HeadAgreement {
        var sources = sources
        var agreed = HeadAgreement(answers: [], holders: [])
        for round in 0..<4 where round == 0 || !agreed.unconfirmed.isEmpty {
            if round > 0 { try await Task.sleep(for: .milliseconds(500)) }
            var answers: [[HeadAgreement.Shown]] = []
            for source in sources {
                do {
                    let found = try await client.auditHeads(of: source.placement, node: source.node)
                    answers.append(try found.map { try shown($0, by: source) })
                } catch let error as ClientError {
                    Invocation.notify("\(source): \(error)")
                    sources.removeAll { $0 == source }
                }
            }
            guard !answers.isEmpty else { throw CommandFailure("no holder has returned a signed head") }
            agreed = HeadAgreement(answers: answers, holders: holders.map(\.node))
        }
        for key in agreed.unconfirmed {
            let name = "replica \(key.replica) of node \(PrintableText.escaped(key.node))"
            Invocation.notify("a head and key of \(name) are omitted: too few holders confirm them")
        }
        return agreed
    }

    private static func shown(
        _ head: Claviger_V1_AuditHeadsResponse.Head, by source: AuditSource
    ) throws -> HeadAgreement.Shown {
        let text = String(decoding: head.statement, as: UTF8.self)
        guard let statement = HeadStatement(text: text), statement.replica == head.replica,
            statement.placement == source.placement
        else {
            throw CommandFailure(
                "\(source): the head of replica \(head.replica) does not have format 1, or names another replica")
        }
        return HeadAgreement.Shown(
            key: HeadKey(node: statement.node, replica: head.replica, publicKeys: Array(head.publicKeys)),
            head: SignedHead(statement: text, signature: Array(head.signature), isHolder: head.isHolder))
    }
}
