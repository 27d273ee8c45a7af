import ClientAPI
import FoundationEssentials
import NIOCore
import SwiftProtobuf
import TestSupport
import UnaryGRPC

/// Makes many keys at the leader of a placement.
struct KeyCreator: Sendable {
    private static let batch = 1000
    private static let batchesAtOnce = 4

    private let bench: BenchFederation
    private let leader: UnaryClient
    private let name: @Sendable (Int) -> String

    /// Makes the keys of these numbers by CreateKeys, or by CreateKey where the node does not know that call.
    ///
    /// - Returns: the name of the call that made them.
    @discardableResult
    static func create(
        _ numbers: Range<Int>, in bench: BenchFederation, named name: @escaping @Sendable (Int) -> String
    ) async throws -> String {
        let creator = KeyCreator(bench: bench, leader: try await bench.node(bench.leader()).client(), name: name)
        let hasBatches = await creator.knowsBatches()
        let size = hasBatches ? batch : 1
        let starts = stride(from: numbers.lowerBound, to: numbers.upperBound, by: size)
        try await forEach(starts, atOnce: hasBatches ? batchesAtOnce : 64) { first in
            if first % 50_000 < size { Progress.tell("\(first) of \(numbers.upperBound) keys made") }
            if hasBatches {
                try await creator.create(Array(first..<min(first + size, numbers.upperBound)))
            } else {
                _ = try await bench.client.createKey(name(first), timeout: .seconds(30))
            }
        }
        await creator.leader.close()
        return hasBatches ? "CreateKeys" : "CreateKey"
    }

    /// A node that knows the call refuses an empty batch with another code.
    private func knowsBatches() async -> Bool {
        do {
            _ = try await leader.call(KeyMethod.createKeys, ByteBuffer(), deadline: .now() + .seconds(10))
            return true
        } catch {
            return error.code != .unimplemented
        }
    }

    /// Repeats the items that failed. Like `claviger key create --file` it sends no idempotency keys.
    private func create(_ numbers: [Int]) async throws {
        var open = numbers
        try await retrying("keys are not made", for: .seconds(120)) {
            var request = Claviger_V1_CreateKeysRequest()
            request.items = open.map { number in .with { $0.name = name(number) } }
            let reply = try await leader.call(
                KeyMethod.createKeys, KeyWorkloads.bytes(request), deadline: .now() + .seconds(60))
            let results = try Claviger_V1_CreateKeysResponse(serializedBytes: Array(reply.readableBytesView)).results
            guard results.count == open.count else { throw BenchFailure("\(results.count) results of \(open.count)") }
            // No name is asked for twice, so one that exists was made by an attempt whose answer was lost.
            let failed = zip(open, results).filter { !$1.hasKey && $1.status.code != GRPCCode.alreadyExists.rawValue }
            open = failed.map(\.0)
            if let (number, result) = failed.first {
                Progress.tell("\(failed.count) keys are asked for again: \(result.status.reason)")
                throw BenchFailure("\(name(number)): \(result.status.message)")
            }
        }
    }
}

/// Runs the body for all numbers, so many at a time. Ends with the first error.
func forEach(
    _ numbers: some Sequence<Int>, atOnce width: Int, _ body: @escaping @Sendable (Int) async throws -> Void
) async throws {
    try await withThrowingTaskGroup(of: Void.self) { group in
        for (index, number) in numbers.enumerated() {
            if index >= width { try await group.next() }
            group.addTask { try await body(number) }
        }
        for try await _ in group {}
    }
}
