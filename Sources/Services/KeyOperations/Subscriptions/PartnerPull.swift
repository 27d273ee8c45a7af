import Audit
import KeyCrypto
import KeyModel
import KeyReplication
import ServiceCore
import Synchronization

/// One pull of a placement from one partner: it reports on all subscriptions, and commits what the answers bring.
struct PartnerPull: Sendable {
    /// A request ends before it names more versions than these, so that it fits into a message of 1 MiB.
    private static let maximumVersionsInRequest = 16_384
    private static let concurrentRequests = 4

    let core: NodeCore
    let runtime: PlacementRuntime
    let transport: any PullTransport

    private struct Page: Sendable {
        let request: PullRequest
        let tickets: [PullTicket]
    }

    private final class FirstProblem: Sendable {
        let text = Mutex<String?>(nil)

        func note(_ problem: String) { text.withLock { $0 = $0 ?? problem } }
    }

    /// Returns why the pull, or a part of it, has failed.
    func run(from name: String, progress: HolderProgress) async -> String? {
        let view = runtime.view
        let row = view.partner(named: name)
        let all = view.subscriptions.filter { $0.partner == name && $0.pulls }
        let reachable = all.filter { $0.obstacle(toPullFrom: row) == nil }
        guard let partner = row, let rule = view.placement?.placement, !reachable.isEmpty else {
            return all.first?.obstacle(toPullFrom: row)
        }
        let settled = await progress.settledIndex(towards: reachable.map(\.changeIndex).max() ?? 0)
        // A lease counts from its ticket, so from before the pull is sent.
        let now = core.wallClock()
        let tickets = reachable.compactMap { PullTicket(for: $0.name, in: view, settledIndex: settled, now: now) }
            .filter { $0.subscription.partner == name && $0.subscription.obstacle(toPullFrom: partner) == nil }
        let problem = FirstProblem()
        _ = await runConcurrently(Self.pages(of: tickets, under: rule), width: Self.concurrentRequests) { page in
            do throws(KMSError) {
                try await exchange(page, with: partner, noting: problem)
                return true
            } catch {
                problem.note(error.message)
                return false
            }
        }
        return problem.text.withLock { $0 }
    }

    private static func pages(of tickets: [PullTicket], under rule: Placement) -> [Page] {
        var runs: [[PullTicket]] = []
        var room = 0
        for ticket in tickets {
            let versions = ticket.report.held.count + ticket.report.wipes.count
            if runs.isEmpty || versions > room {
                runs.append([])
                room = maximumVersionsInRequest
            }
            runs[runs.count - 1].append(ticket)
            room -= versions
        }
        return runs.flatMap { PullTicket.requests(for: $0, of: rule) }.map { Page(request: $0, tickets: $1) }
    }

    /// Throws if the partner does not answer. One answer that cannot be applied does not hold up the others.
    private func exchange(_ page: Page, with partner: Partner, noting problem: FirstProblem) async throws(KMSError) {
        guard let site = partner.site else { return }
        let recipient = try mapCryptoErrors { try RecipientKey() }
        let pull = SealedPull(
            ownerPlacement: site.placement, ownerCluster: site.cluster, subscriberCluster: core.clusterID,
            recipient: recipient.publicKey, request: page.request)
        let answers = try await transport.deliver(pull, to: partner, of: runtime.name)
        guard answers.count == page.tickets.count else { throw KMSError(Refusal(.malformedPull)) }
        await withDiscardingTaskGroup { group in
            for (ticket, answer) in zip(page.tickets, answers) {
                group.addTask {
                    do throws(KMSError) {
                        try await apply(answer.get(), to: ticket, of: pull, opening: recipient)
                    } catch {
                        // The subscription or the tenant's key has changed meanwhile, and the next pull repeats it.
                        guard error.code != .generationConflict, error.code != .stale else { return }
                        problem.note(error.message)
                    }
                }
            }
        }
    }

    private func apply(
        _ sealed: SealedAnswer, to ticket: PullTicket, of pull: SealedPull, opening recipient: RecipientKey
    ) async throws(KMSError) {
        var answer = sealed.answer
        try answer.check()
        var material: [Rewrap.Version] = []
        var failure = sealed.failure.map {
            KMSError(.overloaded, "the partner could not record or deliver a key (\($0.rawValue)): ask its operators")
        }
        do throws(KMSError) {
            material = try await wrapped(sealed, for: ticket, of: pull, opening: recipient)
        } catch {
            // The lease vouches for the versions that came with it. The states count all the same.
            answer.grantsLease = false
            failure = error
        }
        if let command = ticket.command(for: answer, material: material) {
            let isRenewal = material.isEmpty && !ticket.subscription.isChanged(by: answer)
            try await commit(command, of: ticket.subscription, key: answer.key?.id, isRecorded: !isRenewal)
        }
        if let failure { throw failure }
    }

    /// Opens and checks the material of an answer, and wraps it under the ticket's tenant key.
    private func wrapped(
        _ sealed: SealedAnswer, for ticket: PullTicket, of pull: SealedPull, opening recipient: RecipientKey
    ) async throws(KMSError) -> [Rewrap.Version] {
        guard !sealed.material.isEmpty else { return [] }
        guard let key = sealed.answer.key, let tenantKey = ticket.tenantKey, sealed.answer.grantsLease,
            sealed.material.count <= PublishedKey.maximumDelivered(of: key.algorithm)
        else { throw KMSError(Refusal(.malformedPull)) }
        let name = ticket.subscription.name
        let type = key.algorithm.keyType
        let pool: WorkerPool = if case .rsa = type { .primes } else { .operations }
        let wrapper = KeyWrapper(core.materials, at: runtime)
        var versions: [Rewrap.Version] = []
        for version in sealed.material {
            let delivery = VersionDelivery(of: version.number, of: key.id, in: pull)
            let secret = try await pool.run(for: name, cost: VersionDelivery.cost + type.cost) { _ in
                guard let secret = try? type.validated(delivery.open(version.sealed, with: recipient)) else {
                    throw KMSError(.invalidRequest, "the partner has sent material that does not open, or is no key")
                }
                return secret
            }
            let wrapped = try wrapper.wrap(
                secret, as: version.number, of: key.id, tenant: name.tenant, under: tenantKey, isChecked: true)
            versions.append(Rewrap.Version(number: version.number, wrapped: wrapped))
        }
        return versions
    }

    /// A longer lease alone leaves no audit record. It is committed also while the audit log fails, and so is a change,
    /// because the owner's disabling must not wait for that log.
    private func commit(_ command: KeyCommand.Body, of subscription: Subscription, key: KeyID?, isRecorded: Bool)
        async throws(KMSError)
    {
        guard isRecorded else { return try await core.proposer.proposeOnce(command, at: runtime) }
        try await core.serveOwnStep(.pullKeys, at: runtime, rule: "subscription") { call in
            call.record.describe(subscription.name)
            call.record.keyID = key?.bytes ?? []
            call.record.effect = .partner(.pulledFrom(partner: subscription.partner))
            _ = try await core.proposer.propose(command, idempotency: nil, call: &call)
        }
        if let key { core.materials.forget(key) }
    }
}
