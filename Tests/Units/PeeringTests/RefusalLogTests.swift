import Foundation
import Logging
import Peering
import Synchronization
import Telemetry
import TestSupport
import Testing
import Wire

/// What both ends write at the default level when they do not come together.
@Suite("Why peers do not connect", .timeLimit(.minutes(1)))
struct RefusalLogTests {
    private final class Lines: Sendable {
        private let lines = Mutex<[String]>([])
        var all: [String] { lines.withLock { $0 } }
        func has(_ parts: String...) -> Bool { all.contains { line in parts.allSatisfy(line.contains) } }
        var logger: Logger {
            Logger(label: "peers") { label in
                LineLogHandler(label: label, level: .notice) { line in self.lines.withLock { $0.append(line) } }
            }
        }
    }

    private func network(
        _ number: UInt64, _ identity: TLSIdentity, _ lines: Lines
    ) async throws -> (network: TLSPeerNetwork, address: PeerAddress) {
        let network = try TLSPeerNetwork(
            configuration: TestFederation.configuration(number), identity: identity, peers: [], logger: lines.logger)
        try await network.start(delegate: Recorder())
        let address = PeerAddress(
            name: "node-\(number)", region: "region-\(number)", number: UInt16(number), host: "127.0.0.1",
            port: network.localPort ?? 0)
        return (network, address)
    }

    @Test("A certificate that ran out is named with its date at both ends, once a minute")
    func expired() async throws {
        let issuer = try TestAuthority()
        let (ours, theirs) = (Lines(), Lines())
        let (good, goodAddress) = try await network(1, try issuer.identity([TestFederation.uri(1)]), ours)
        let (old, oldAddress) = try await network(
            2, try issuer.identity([TestFederation.uri(2)], until: -60), theirs)
        try good.update(peers: [oldAddress])
        try old.update(peers: [goodAddress])
        try await eventually("we name it") { ours.has("its certificate expired on 20", "peer.id=node-2") }
        try await eventually("they name it") { theirs.has("the certificate expired on 20", "peer.id=node-1") }
        // Both go on trying.
        try await eventually("more are refused") { good.statistics.refusals[.tls, default: 0] > 5 }
        #expect(ours.all.count { $0.contains("its certificate expired") && $0.contains("peer.id=node-2") } == 1)
        for network in [good, old] { await network.shutdown(goodbye: true) }
    }

    @Test("An authority that is not trusted and a port where nobody listens are named")
    func unreached() async throws {
        let lines = Lines()
        let (one, _) = try await network(1, try TestAuthority().identity([TestFederation.uri(1)]), lines)
        let (stranger, address) = try await network(2, try TestAuthority().identity([TestFederation.uri(2)]), Lines())
        var closed = address
        (closed.name, closed.region, closed.number, closed.port) = ("node-3", "region-3", 3, 1)
        try one.update(peers: [address, closed])
        try await eventually("the authority is named") {
            lines.has("was not issued by a trusted authority", "peer.id=node-2")
        }
        try await eventually("the port is named") { lines.has("nothing listens there", "address=127.0.0.1:1") }
        for network in [one, stranger] { await network.shutdown(goodbye: true) }
    }
}
