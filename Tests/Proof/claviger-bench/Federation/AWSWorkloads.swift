import ClientAPI
import FederationHarness
import NIOCore
import NIOPosix
import StrictJSON
import TestSupport

/// Encrypt and Decrypt of the AWS KMS API at one node, as `KeyWorkloads.crypto` has them for gRPC.
struct AWSWorkloads: Sendable {
    private struct Operation: Sendable {
        let name: String
        let bodies: [[UInt8]]
        let check: @Sendable (ByteBuffer) -> Bool
    }

    private struct Signed: Workload {
        let name: String
        let method: String
        let itemsPerCall = 1
        let requests: [ByteBuffer]
        let check: @Sendable (ByteBuffer) -> Bool

        func message(_ number: UInt64) -> ByteBuffer { requests[Int(number % UInt64(requests.count))] }

        func isGood(_ reply: ByteBuffer) -> Bool { check(reply) }
    }

    private let user: AWSUser
    private let generator: LoadGenerator
    /// By the names of their workloads.
    private let operations: [String: Operation]

    /// Makes a credential, a key, and requests for plaintexts of `size` bytes.
    init(_ bench: BenchFederation, at node: BenchNode, size: Int) async throws {
        let target = try HTTP1Target(bench.running().node(node.name), trusting: bench.credentials)
        let name = "\(bench.placement)/bench/aws-\(RunName.make())"
        _ = try await bench.client.createKey(name, timeout: .seconds(10))
        let key = try await bench.client.keyDetails(name, confirmed: true).arn
        user = try await AWSUser(
            "load", placement: bench.placement, tenant: "bench", actions: ["use"], by: bench.client)
        let client = AWSClient(user, at: target, on: MultiThreadedEventLoopGroup.singleton.any())
        try await retrying("\(node.name) does not serve the AWS KMS API") {
            _ = try await client.encrypt([1], key: key)
        }
        let plaintexts = (0..<64).map { _ in (0..<size).map { _ in UInt8.random(in: .min ... .max) } }
        operations = [
            CryptoOperation.encrypt.rawValue: try await Self.encryption(of: plaintexts, key: key, client),
            CryptoOperation.decrypt.rawValue: try await Self.decryption(of: plaintexts, key: key, client),
        ]
        await client.close()
        generator = LoadGenerator(
            subject: "claviger-aws", target: .http1(target, healthPath: "/healthz/\(bench.placement)"),
            server: node.pid.map { [$0] } ?? [], servers: bench.pids)
    }

    /// Signs the requests anew before the measurement, because signatures expire. The node verifies each call's.
    func measure(_ name: String, _ plan: LoadPlan) async throws -> Measurement {
        guard let operation = operations[name] else { throw BenchFailure("the AWS KMS API has no \(name)") }
        let requests = operation.bodies.map { ByteBuffer(bytes: user.request(operation.name, body: $0)) }
        return try await generator.measure(
            Signed(name: name, method: operation.name, requests: requests, check: operation.check), plan)
    }

    /// A good answer differs from a verified one only within its ciphertext.
    private static func encryption(of plaintexts: [[UInt8]], key: String, _ client: AWSClient) async throws -> Operation
    {
        let requests = plaintexts.map { AWSClient.encryption(of: $0, key: key) }
        let model = try await client.answer(to: "Encrypt", requests[0])
        guard let ciphertext = try JSON(parsing: model)["CiphertextBlob"]?.text,
            let place = model.firstRange(of: Array(ciphertext.utf8))
        else { throw BenchFailure("the answer to an Encrypt has no ciphertext") }
        try await client.decrypt(ciphertext, expecting: plaintexts[0])
        let before = ByteBuffer(bytes: model[..<place.lowerBound])
        let after = ByteBuffer(bytes: model[place.upperBound...])
        return Operation(name: "Encrypt", bodies: requests.map(\.bytes)) { reply in
            var rest = reply
            return rest.readSlice(length: place.lowerBound) == before && rest.readSlice(length: place.count) != nil
                && rest == after
        }
    }

    /// A good answer equals a verified one.
    private static func decryption(of plaintexts: [[UInt8]], key: String, _ client: AWSClient) async throws -> Operation
    {
        var bodies: [[UInt8]] = []
        var answers: Set<ByteBuffer> = []
        for plaintext in plaintexts {
            let ciphertext = try await client.encrypt(plaintext, key: key)
            bodies.append(AWSClient.decryption(of: ciphertext).bytes)
            answers.insert(ByteBuffer(bytes: try await client.decrypt(ciphertext, expecting: plaintext)))
        }
        return Operation(name: "Decrypt", bodies: bodies) { [answers] in answers.contains($0) }
    }
}
