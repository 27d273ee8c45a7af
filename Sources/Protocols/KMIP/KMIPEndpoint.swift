import AccessOperations
import Bytes
import KeyModel
package import KeyOperations
package import ServiceCore
package import Serving
import TTLV
import TraceContext

/// Serves KMIP 1.0 to 1.4 and 2.0. It answers each message in that message's version, and runs its batch items one
/// after another, each as a call of its own.
package final class KMIPEndpoint: KMIPService {
    private let core: NodeCore
    private let objects: ObjectService
    private let bindings: BindingService
    private let server: ServerDescription
    /// By the operation's number.
    private let operations: [UInt32: (definition: SupportedOperation, served: ServedOperation)]
    /// Counts the operations that are not supported, and the messages of which no item runs.
    private let other: ServedOperation

    /// `version` is that of the node's program.
    package init(core: NodeCore, keys: KeyServices, runner: CallRunner, trustDomain: String, version: String) {
        self.core = core
        objects = keys.objects
        bindings = BindingService(core: core, trustDomain: trustDomain)
        server = ServerDescription(release: version, clusterID: Hexadecimal.encode(core.clusterID))
        other = runner.operation(named: "kmip.Other")
        let entries = SupportedOperation.all.map {
            ($0.operation.rawValue, ($0, runner.operation(named: "kmip.\($0.name)")))
        }
        operations = Dictionary(uniqueKeysWithValues: entries)
    }

    /// Seconds since 1970.
    private var now: Int64 { core.wallClock() / 1000 }

    package func reply(to exchange: KMIPExchange) async -> KMIPReply {
        let request: RequestMessage
        do {
            request = try RequestMessage(parsing: exchange.message)
        } catch {
            let failure = KMIPFailure(.invalidMessage, KMIPFailure(error).message)
            await count(failure, in: exchange)
            return KMIPReply(ResponseMessage(refusing: exchange.message, with: failure).encoded(at: now))
        }
        var response = ResponseMessage(to: request)
        if let obstacle = request.obstacle {
            await count(obstacle, in: exchange)
            response.add(.failure(obstacle), for: request.items[0])
        } else {
            await run(request, in: exchange, into: &response)
        }
        return KMIPReply(response.encoded(at: now))
    }

    package func reply(refusing message: [UInt8], because refusal: KMIPRefusal) -> [UInt8] {
        let failure =
            switch refusal {
            case .malformed(let problem): KMIPFailure(.invalidMessage, problem)
            case .unauthenticated(let problem): KMIPFailure(.authenticationNotSuccessful, problem)
            case .unavailable(let error): KMIPFailure(.generalFailure, error.description)
            }
        return ResponseMessage(refusing: message, with: failure).encoded(at: now)
    }

    private func run(_ request: RequestMessage, in exchange: KMIPExchange, into response: inout ResponseMessage) async {
        let setting = ItemCall.Setting(
            objects: objects, bindings: bindings, server: server, caller: exchange.caller, version: request.version,
            now: now)
        var identifiers = BatchIdentifiers()
        for (position, item) in request.items.enumerated() {
            guard position == 0 || response.hasRoom(for: item) else {
                response.endForLackOfRoom()
                return
            }
            let outcome = await run(
                ItemCall(item, in: setting, after: identifiers, room: response.room), item, in: exchange,
                traceParent: request.traceParent)
            let hasSucceeded = response.add(outcome.map(\.payload), for: item)
            guard position + 1 < request.items.count, hasSucceeded || request.onError == .continue else { return }
            guard let operation = KMIPOperation(rawValue: item.operation) else { continue }
            let answer = hasSucceeded ? try? outcome.get() : nil
            identifiers.note(answer?.payload ?? [], of: operation, isUnambiguous: answer?.isUnambiguous ?? false)
        }
    }

    private func run(
        _ call: ItemCall, _ item: RequestMessage.Item, in exchange: KMIPExchange, traceParent: TraceParent?
    ) async -> Result<ItemCall.Answer, KMIPFailure> {
        let known = operations[item.operation]
        do {
            let answer = try await exchange.run(
                known?.served ?? other, recordedAs: known?.definition.action,
                isSlow: known?.definition.operation == .createKeyPair, traceParent: traceParent
            ) { context throws(KMSError) in try await call.answer(in: context) }
            return .success(answer)
        } catch {
            return .failure(call.failure(for: error))
        }
    }

    /// A message of which nothing runs still takes a turn of its tenant, so that such messages get no advantage.
    private func count(_ failure: KMIPFailure, in exchange: KMIPExchange) async {
        try? await exchange.run(other, recordedAs: nil) { _ throws(KMSError) -> Void in throw failure.recorded }
    }
}
