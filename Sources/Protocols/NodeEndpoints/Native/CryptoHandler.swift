import AuditFormats
import ClientAPI
import DequeModule
import FoundationEssentials
import KeyModel
package import KeyOperations
import NIOCore
import ProtobufWriting
package import ServiceCore
package import Serving
package import UnaryGRPC

/// Serves Encrypt and Decrypt, alone and in batches, on the connection's event loop, without a task or a hop between
/// the read and the audit queue, unless the scheduler holds the call. All calls of one tick share one audit batch;
/// their replies leave when it is durable.
package final class CryptoHandler: UnaryService {
    package let methods = Method.allCases.map { "/claviger.v1.KeyService/\($0.rawValue)" }
    private static let batchLimit = 1000

    private enum Method: String, CaseIterable {
        case encrypt = "Encrypt"
        case decrypt = "Decrypt"
        case encryptBatch = "EncryptBatch"
        case decryptBatch = "DecryptBatch"
    }

    private let service: CryptoService
    private let core: NodeCore
    private let runner: CallRunner
    /// In the order of `methods`.
    private let operations: [ServedOperation]
    private var scheduler: FairScheduler { runner.scheduler }

    package init(service: CryptoService, core: NodeCore, runner: CallRunner) {
        self.service = service
        self.core = core
        self.runner = runner
        operations = Method.allCases.map { runner.operation(named: $0.rawValue) }
    }

    // MARK: Per event loop

    /// What waits for the end of a tick, and then for its commit.
    private struct Tick {
        var batch = AuditBatch()
        var admitted: [Flow: Int] = [:]
        /// A call with items to come has no reply yet, but fails with the commit all the same.
        var replies: [(call: UnaryCall, reply: Result<ByteBuffer, KMSError>?)] = []
    }

    private final class LoopState {
        let crypto: Result<CryptoLane, KMSError>
        var tick = Tick()

        init(crypto: Result<CryptoLane, KMSError>) { self.crypto = crypto }
    }

    private func state(of loop: UnaryLoop) -> LoopState {
        loop.state(LoopState.self) { LoopState(crypto: Result { () throws(KMSError) in try service.makeLane() }) }
    }

    package func prepare(_ loop: UnaryLoop) {
        let state = state(of: loop)
        loop.onTickComplete { [self] in
            guard !state.tick.admitted.isEmpty else { return }
            let tick = state.tick
            state.tick = Tick()
            if tick.batch.isEmpty { return release(tick, nil) }
            core.recorder.write(tick.batch.records) { self.release(tick, $0) }
        }
    }

    private func release(_ tick: Tick, _ failure: KMSError?) {
        var released = UnaryReplyBatch()
        for (call, reply) in tick.replies {
            switch failure.map({ .failure($0) }) ?? reply {
            case .success(let message): released.respond(call, message)
            case .failure(let error): released.fail(call, error.grpcStatus)
            case nil: break
            }
        }
        scheduler.finish(tick.admitted) { released.send() }
    }

    // MARK: Calls

    /// A call whose items may run over several ticks. Confined to the call's loop.
    private final class Job<Item: CryptoItem> {
        let call: UnaryCall
        let method: Method
        let items: [Item]
        var context: RequestContext
        var results: [Result<Item.Reply, KMSError>] = []
        /// The items that found no key, and are repeated after a quorum was asked.
        var retries: Deque<(index: Int, placement: PlacementName)> = []

        init(_ call: UnaryCall, _ method: Method, _ items: [Item], _ context: RequestContext) {
            self.call = call
            self.method = method
            self.items = items
            self.context = context
        }
    }

    package func handle(_ call: UnaryCall) {
        if let refusal = runner.refusal(of: call, as: operations[call.methodIndex]) {
            return call.fail(refusal.grpcStatus)
        }
        let method = Method.allCases[call.methodIndex]
        do throws(KMSError) {
            switch method {
            case .encrypt:
                let request: Claviger_V1_EncryptRequest = try decode(call)
                serve(Job(call, method, [request], try call.context(token: request.consistencyToken)))
            case .decrypt:
                let request: Claviger_V1_DecryptRequest = try decode(call)
                serve(Job(call, method, [request], try call.context(token: request.consistencyToken)))
            case .encryptBatch:
                let request: Claviger_V1_EncryptBatchRequest = try decode(call)
                serve(Job(call, method, request.items, try call.context(token: request.consistencyToken)))
            case .decryptBatch:
                let request: Claviger_V1_DecryptBatchRequest = try decode(call)
                serve(Job(call, method, request.items, try call.context(token: request.consistencyToken)))
            }
        } catch {
            fail(call, with: error, in: nil)
        }
    }

    /// Submits the job now, or after what the caller has seen is applied here.
    private func serve<Item>(_ job: Job<Item>) {
        guard (1...Self.batchLimit).contains(job.items.count) else {
            let error = KMSError(.invalidRequest, "a batch has 1 to \(Self.batchLimit) items")
            return fail(job.call, with: error, in: job.context)
        }
        if core.hasApplied(job.context.token) { return submit(job) }
        submit(job) { [core] context throws(KMSError) in
            try await core.waitForToken(of: context)
            return context
        }
    }

    /// Waits outside of the tenant's window.
    private func submit<Item>(
        _ job: Job<Item>, after wait: @escaping @Sendable (RequestContext) async throws(KMSError) -> RequestContext
    ) {
        let bound = NIOLoopBound(job, eventLoop: job.call.eventLoop)
        Task { [call = job.call, context = job.context] in
            do throws(KMSError) {
                let context = try await wait(context)
                call.eventLoop.execute {
                    bound.value.context = context
                    self.submit(bound.value)
                }
            } catch {
                self.fail(call, with: error, in: context)
            }
        }
    }

    /// A batch counts for the tenant of its first item.
    private func submit<Item>(_ job: Job<Item>) {
        let bound = NIOLoopBound(job, eventLoop: job.call.eventLoop)
        let count = job.retries.isEmpty ? job.items.count : job.retries.count
        let tenant = (try? state(of: job.call.loop).crypto.get()).flatMap { job.items[0].flow(in: service, on: $0) }
        scheduler.submit(job.call, tenant: tenant, items: count) { error in
            self.shed(bound.value, with: error)
        } run: { ticket, count in
            self.run(bound.value, ticket: ticket, count: count)
        }
    }

    /// A call that has not begun gets no record, since that is the work which is being shed. Where items have records,
    /// another one says that their results never left.
    private func shed<Item>(_ job: Job<Item>, with error: KMSError) {
        let recorded = job.results.count - job.retries.count
        guard recorded > 0 else { return job.call.fail(error.grpcStatus) }
        let effect = AuditEffect.call(.batchRefused(operation: job.method.rawValue, afterItems: recorded))
        fail(job.call, with: error, in: job.context, effect: effect)
    }

    private func run<Item>(_ job: Job<Item>, ticket: FairScheduler.Ticket, count: Int) {
        let state = state(of: job.call.loop)
        state.tick.admitted[ticket.flow, default: 0] += count
        job.call.loop.scheduleTick()
        guard !job.call.isCancelled else { return }
        let crypto: CryptoLane
        switch state.crypto {
        case .success(let lane): crypto = lane
        case .failure(let error): return fail(job.call, with: error, in: job.context)
        }
        let isRetry = job.results.count == job.items.count
        var batch = CryptoBatch(service: service, context: job.context, lane: crypto, isSingle: count == 1)
        for _ in 0..<count {
            let index = isRetry ? job.retries.removeFirst().index : job.results.count
            let audited = job.items[index].run(in: &batch)
            if index == 0 { scheduler.learn(ticket, isAllowed: audited.isAllowed) }
            if isRetry {
                job.results[index] = state.tick.batch.take(audited)
            } else if let placement = audited.placementToConfirm {
                job.retries.append((index, placement))
                job.results.append(audited.result)
            } else {
                job.results.append(state.tick.batch.take(audited))
            }
        }
        let isThrough = job.results.count == job.items.count
        state.tick.replies.append((job.call, isThrough && job.retries.isEmpty ? reply(to: job) : nil))
        guard isThrough, !isRetry, !job.retries.isEmpty else { return }
        let placements = Set(job.retries.map(\.placement)).sorted()
        submit(job) { [core] in await core.tryQuorumRead(of: placements, in: $0) }
    }

    private func reply<Item>(to job: Job<Item>) -> Result<ByteBuffer, KMSError> {
        let reply: Result<ByteBuffer, KMSError> =
            switch job.method {
            case .encrypt, .decrypt: job.results[0].map { $0.buffer }
            case .encryptBatch, .decryptBatch:
                .success(
                    ProtobufWriter.buffer { writer in
                        for result in job.results { writer.message(1) { $0.item(result) } }
                    })
            }
        operations[job.call.methodIndex].count(reply.failure, since: job.context.receivedAt)
        return reply
    }

    /// Fails a whole call, when the audit log has that.
    private func fail(_ call: UnaryCall, with error: KMSError, in context: RequestContext?, effect: AuditEffect? = nil)
    {
        runner.fail(call, as: operations[call.methodIndex], with: error, in: context, effect: effect) {
            call.fail($0.grpcStatus)
        }
    }
}

// MARK: Use cases

/// A request that comes alone or in a batch.
private protocol CryptoItem: Sendable {
    associatedtype Reply: ProtobufWritable

    func flow(in service: CryptoService, on lane: CryptoLane) -> Flow?
    func run(in batch: inout CryptoBatch) -> AuditedResult<Reply>
}

extension Claviger_V1_EncryptRequest: CryptoItem {
    fileprivate typealias Reply = EncryptReply

    fileprivate func flow(in service: CryptoService, on lane: CryptoLane) -> Flow? { Flow(ofKey: key) }

    fileprivate func run(in batch: inout CryptoBatch) -> AuditedResult<Reply> {
        let asked = EncryptRequest(key: key, version: keyVersion, plaintext: Array(plaintext), context: context.pairs)
        return batch.encrypt(asked)
    }
}

extension Claviger_V1_DecryptRequest: CryptoItem {
    fileprivate typealias Reply = DecryptReply

    fileprivate func flow(in service: CryptoService, on lane: CryptoLane) -> Flow? {
        // The ciphertexts of a copy name its owner's placement.
        ciphertext.withUnsafeBytes { service.flow(ofCiphertext: $0, on: lane) }
            ?? (key.isEmpty ? nil : Flow(ofKey: key))
    }

    fileprivate func run(in batch: inout CryptoBatch) -> AuditedResult<Reply> {
        var asked = DecryptRequest(
            ciphertext: Array(ciphertext), context: context.pairs, allowsCompromised: allowCompromised,
            expectedKey: key, placement: placement)
        asked.isForCache = forCache
        return batch.decrypt(asked)
    }
}
