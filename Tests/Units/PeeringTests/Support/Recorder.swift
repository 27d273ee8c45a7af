import Peering
import Synchronization
import TestSupport
import Testing
import Wire

/// A delegate that remembers everything and can be waited on.
final class Recorder: PeerNetworkDelegate {
    struct Record: Sendable {
        var connected: [PeerIdentity] = []
        var hellos: [PeerHello] = []
        var disconnected: [PeerDisconnect] = []
        var disconnectedByName: [String: [PeerDisconnect]] = [:]
        var frames: [PeerFrame] = []
        var refusals: [String] = []
        /// Why peers are refused, by name.
        var refusing: [String: String] = [:]
    }

    private let state = Mutex(Record())

    var record: Record { state.withLock { $0 } }

    func change(_ body: (inout Record) -> Void) { state.withLock { body(&$0) } }

    /// Records a failure and returns when the time is up or the test is cancelled, so that no test waits for ever.
    func wait(until condition: (Record) -> Bool, line: Int = #line) async {
        let isReached = await eventually { condition(record) }
        #expect(isReached, "the event that line \(line) waits for did not come")
    }

    func peerWillConnect(_ peer: PeerIdentity, hello: PeerHello) -> String? { record.refusing[peer.name] }

    func peerDidConnect(_ peer: PeerIdentity, hello: PeerHello) {
        change {
            $0.connected.append(peer)
            $0.hellos.append(hello)
        }
    }

    func peerDidDisconnect(_ peer: PeerIdentity, because reason: PeerDisconnect) {
        change {
            $0.disconnected.append(reason)
            $0.disconnectedByName[peer.name, default: []].append(reason)
        }
    }

    func peer(_ peer: PeerIdentity, sent frames: [PeerFrame]) { change { $0.frames += frames } }

    func peerDidRefuse(_ peer: PeerAddress, because reason: String) { change { $0.refusals.append(reason) } }
}
