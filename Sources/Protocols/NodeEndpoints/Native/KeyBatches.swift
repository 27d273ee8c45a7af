import ClientAPI
import KeyModel
import KeyOperations
import NIOCore
import ProtobufWriting
import ServiceCore
import Serving
import Synchronization
import UnaryGRPC

/// Serves CreateKeys. Few batches run at a time, so that the logs have room for the writes of other callers.
final class KeyBatches: Sendable {
    /// Failures that another holder may not have, or that name the holders.
    private static let failuresOfNode: Set<KMSError.Code> = [
        .stale, .sealed, .noLeader, .overloaded, .auditUnavailable, .outcomeUnknown, .deadlineExceeded,
        .sovereigntyViolation,
    ]

    private let service: KeyService
    private let limit = ConcurrencyLimit(total: 16, perOwner: 8)

    init(service: KeyService) { self.service = service }

    func create(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let request: Claviger_V1_CreateKeysRequest = try decode(call)
        let context = try call.context(token: request.consistencyToken)
        guard (1...Claviger_V1_CreateKeysRequest.maximumItems).contains(request.items.count) else {
            throw KMSError(.invalidRequest, "a batch has 1 to \(Claviger_V1_CreateKeysRequest.maximumItems) items")
        }
        let owner = ConcurrencyLimit.Owner.principal(context.principal)
        guard limit.begin(for: owner) else {
            throw KMSError(.overloaded, "too many batches of keys are in progress: retry later")
        }
        defer { limit.end(for: owner) }
        let results = await service.createKeys(request.items.map(Self.request), in: context)
        let isUnserved = results.allSatisfy { $0.failure.map { Self.failuresOfNode.contains($0.code) } ?? false }
        let unknown = results.first { $0.failure?.code == .outcomeUnknown }
        if isUnserved, let error = (unknown ?? results.first)?.failure { throw error }
        return Self.reply(results)
    }

    private static func request(_ item: Claviger_V1_CreateKeyRequest) -> KeyRequest {
        var request = KeyRequest(
            item.name, as: KeySpecification(.aes256), tags: item.tags.keyTags,
            idempotencyKey: Array(item.idempotencyKey))
        do throws(KMSError) {
            request.specification = try item.specification()
        } catch {
            request.problem = error
        }
        return request
    }

    /// A CreateKeysResponse.
    private static func reply(_ results: [Result<Written<Key>, KMSError>]) -> ByteBuffer {
        ProtobufWriter.buffer { writer in
            for result in results {
                writer.message(1) {
                    $0.item(result.map(\.value))
                    $0.put(3, result.failure?.reason == .differentKeyExists)
                }
            }
            let last = results.compactMap { try? $0.get().token }.max { $0.index < $1.index }
            writer.put(2, last?.encoded ?? [])
        }
    }

}
