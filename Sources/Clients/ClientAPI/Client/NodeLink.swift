import NIOCore
import SwiftProtobuf
import Transport
import UnaryGRPC

/// A client's connection to one node, and whether the node is avoided for now. Confined to the client's loop.
final class NodeLink {
    let endpoint: ClientEndpoint
    let client: UnaryClient
    private let avoidance: TimeAmount
    private let probeTimeout: TimeAmount
    private let probeRequest: ByteBuffer
    private let trustDomain: String
    private var failures = 0
    private var probe: Scheduled<Void>?
    /// How many probes the node has answered. It runs if this grows, however many of its calls take too long.
    private(set) var answeredProbes = 0

    init(
        endpoint: ClientEndpoint, configuration: ClientConfiguration, eventLoop: any EventLoop
    ) throws(TransportError) {
        self.endpoint = endpoint
        avoidance = configuration.avoidance
        probeTimeout = configuration.attemptTimeout
        // Encoding fails only for a message of gigabytes.
        probeRequest = ByteBuffer(bytes: (try? configuration.statusRequest.serializedBytes()) ?? [UInt8]())
        let trustDomain = configuration.trustDomain
        self.trustDomain = trustDomain
        client = try UnaryClient(
            target: .tls(
                host: endpoint.host, port: endpoint.port, credentials: configuration.credentials,
                accepts: { endpoint.accepts($0, trustDomain: trustDomain) }),
            configuration: configuration.connection, eventLoop: eventLoop)
    }

    var isAvoided: Bool { failures > 0 }

    /// What a `Balance` chooses by.
    var load: Balance.Server {
        Balance.Server(
            region: endpoint.region, isReady: !isAvoided && client.failure == nil, callsInFlight: client.callsInFlight)
    }

    /// Why there is no connection to the node; nil if there is one, or none was tried.
    var failure: ConnectionFailure? {
        guard var failure = client.failure else { return nil }
        if case .otherIdentity(let identity) = failure.cause, !identity.hasPrefix("spiffe://\(trustDomain)/") {
            failure.cause = .otherTrustDomain(identity: identity, expected: trustDomain)
        }
        return failure
    }

    func succeeded() {
        failures = 0
        probe?.cancel()
        probe = nil
    }

    /// Avoids the node until a probe in the background is answered, so that no caller has to find out.
    func failed() {
        failures = min(failures + 1, 4)
        scheduleProbe()
    }

    private func scheduleProbe() {
        guard probe == nil else { return }
        let base = avoidance.nanoseconds << Int64(failures - 1)
        let wait = TimeAmount.nanoseconds(base / 2 + Int64.random(in: 0...max(0, base / 2)))
        probe = client.eventLoop.assumeIsolated().scheduleTask(in: wait) { [weak self] in self?.sendProbe() }
    }

    private func sendProbe() {
        let bound = NIOLoopBound(self, eventLoop: client.eventLoop)
        client.call(
            FederationMethod.nodeStatus, probeRequest, deadline: .now() + probeTimeout
        ) { bound.value.probed($0) }
    }

    private func probed(_ result: Result<ByteBuffer, GRPCStatus>) {
        probe = nil
        if case .failure(let status) = result, AttemptVerdict(status) == .elsewhereAndAvoid {
            failures = min(failures + 1, 4)
            scheduleProbe()
        } else {
            failures = 0
            answeredProbes += 1
        }
    }

    func close() {
        probe?.cancel()
        probe = nil
        let client = client
        Task { await client.close() }
    }
}
