import FoundationEssentials
package import NIOCore
import UnaryGRPC

extension Claviger_V1_CreateKeysRequest {
    /// Most items of one call.
    package static let maximumItems = 1000
}

extension Claviger_V1_CreateKeyRequest {
    /// How many keys like this one a call should have, whatever their names: it must fit into a message of 1 MiB, and
    /// take a node seconds at most.
    package var batchSize: Int {
        if FailoverClient.extraTime(for: algorithm) > .zero { return 1 }
        let isSymmetric = algorithm.isEmpty || ["aes", "hmac"].contains { algorithm.lowercased().hasPrefix($0) }
        let bytes = tags.reduce(400) { $0 + $1.key.utf8.count + $1.value.utf8.count + 12 }
        return max(1, min(isSymmetric ? Claviger_V1_CreateKeysRequest.maximumItems : 100, 1_000_000 / bytes))
    }
}

extension FailoverClient {
    /// Makes 1 to 1000 keys of one placement. Returns a result for each, in their order, and throws if no node served
    /// any. Items that a node could not serve are repeated while there is time; each happens once. Without
    /// `addsIdempotencyKeys`, an item whose first answer was lost ends with `alreadyExists`.
    package func createKeys(
        _ items: [Claviger_V1_CreateKeyRequest], addsIdempotencyKeys: Bool = true, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> [Claviger_V1_CreateKeysResponse.Result] {
        guard let first = items.first else { return [] }
        let route = try route(toKey: first.name, isWrite: true)
        var items = items
        let prefix = Self.newIdempotencyKey()
        for index in items.indices {
            guard try self.route(toKey: items[index].name, isWrite: true) == route else {
                throw ClientError(.invalidRequest, "all keys of a batch must belong to one placement")
            }
            guard addsIdempotencyKeys, items[index].idempotencyKey.isEmpty else { continue }
            let number = [UInt8(truncatingIfNeeded: index >> 8), UInt8(truncatingIfNeeded: index)]
            items[index].idempotencyKey = Data(prefix + number)
        }
        let deadline = NIODeadline.now() + (timeout ?? defaultTimeout)
        var results = try await sendKeys(items, route: route, deadline: deadline)
        while true {
            let open = results.indices.filter { results[$0].hasStatus && results[$0].status.isPassing }
            guard !open.isEmpty, deadline - .now() > .milliseconds(200),
                (try? await Task.sleep(for: .milliseconds(100))) != nil
            else { return results }
            do throws(ClientError) {
                let answers = try await sendKeys(open.map { items[$0] }, route: route, deadline: deadline)
                for (index, answer) in zip(open, answers) { results[index].update(with: answer) }
            } catch {
                // Without an answer, the repetition may have made them.
                guard [.outcomeUnknown, .cancelled, .internalError].contains(error.code) else { return results }
                for index in open { results[index].status = .unknownOutcome }
                return results
            }
        }
    }

    private func sendKeys(
        _ items: [Claviger_V1_CreateKeyRequest], route: CallRoute, deadline: NIODeadline
    ) async throws(ClientError) -> [Claviger_V1_CreateKeysResponse.Result] {
        var request = Claviger_V1_CreateKeysRequest()
        request.items = items
        // A node that works is not given up: the next one would begin with the first item again.
        let extraTime = items.reduce(TimeAmount.seconds(2)) {
            $0 + max(.milliseconds(5), Self.extraTime(for: $1.algorithm))
        }
        let answer: Claviger_V1_CreateKeysResponse = try await send(
            KeyMethod.createKeys, request, route: route, mayHedge: false, timeout: deadline - .now(),
            extraTime: extraTime)
        guard answer.results.count == items.count else {
            throw ClientError(.internalError, "the reply has \(answer.results.count) results for \(items.count) keys")
        }
        return answer.results
    }
}

extension Claviger_V1_CreateKeysResponse.Result {
    /// An unknown outcome stays unknown until a node has decided about the item.
    fileprivate mutating func update(with later: Self) {
        let isUnknown = status.reason == ClientError.Code.outcomeUnknown.rawValue
        if !(isUnknown && later.hasStatus && later.status.isPassing) { self = later }
    }
}

extension Claviger_V1_ItemStatus {
    fileprivate static var unknownOutcome: Self {
        var status = Self()
        status.code = UInt32(GRPCCode.deadlineExceeded.rawValue)
        status.reason = ClientError.Code.outcomeUnknown.rawValue
        status.message = "no node confirmed in time whether the change was made"
        return status
    }

    var grpcStatus: GRPCStatus {
        var metadata = [ErrorMetadata.code: reason]
        if !detailedReason.isEmpty { metadata[ErrorMetadata.reason] = detailedReason }
        return GRPCStatus(GRPCCode(rawValue: Int(code)) ?? .unknown, message, metadata: metadata)
    }

    /// Whether a later attempt, or another node, may serve the item.
    fileprivate var isPassing: Bool { AttemptVerdict(grpcStatus) != .final }
}

extension ClientError {
    /// The error of one item of a batch.
    package init(_ status: Claviger_V1_ItemStatus) { self.init(status.grpcStatus) }
}
