import Addressing
import NIOCore
import Retrying

/// Everything about one peer of the address book. Used on the network's event loop only.
final class PeerLink {
    private(set) var address: PeerAddress
    /// Which of its addresses is dialed: zero for the first, then the alternatives.
    private var choice = 0
    /// A connection that this node dials, up to its opening.
    var dialing: PeerConnection?
    /// The open consensus connections: the one that this node dialed, on which it sends, and the peer's.
    var outbound: PeerConnection?
    var inbound: PeerConnection?
    /// The peer's process behind those; nil while there is none. It begins with the first connection and ends with the
    /// first loss of one.
    var session: Session?
    var backoff: Backoff
    var redial: Scheduled<Void>?
    /// Whether this address has ever answered: a refused dial then means that the process is gone, not a wrong address.
    var hasAnswered = false
    var failedDials = 0
    /// Whether the peer has accepted or refused this node since the start, or was tried in vain at all its addresses.
    var isAsked = false

    /// This node's bulk connection, dialed at the first call.
    var bulk: PeerConnection?
    /// Calls that wait for the bulk connection.
    var waiting: [PendingCall] = []
    /// Bytes of the bodies of unanswered calls.
    var callBytes = 0
    var servedCalls = 0

    struct Session {
        var identity: PeerIdentity
        var process: UInt64
    }

    init(address: PeerAddress, backoff: Backoff) {
        self.address = address
        self.backoff = backoff
    }

    /// The peer at the address to dial.
    var target: PeerAddress {
        guard choice > 0 else { return address }
        var target = address
        let alternative = address.alternatives[choice - 1]
        target.host = alternative.host
        target.port = alternative.port
        return target
    }

    /// Takes other addresses. News is tried first, but a further alternative draws no call away from one that works.
    func move(to new: PeerAddress) {
        let known = address.places
        let present = known[choice]
        address = new
        guard new.place == known[0] else {
            choice = 0
            return
        }
        let added = outbound == nil ? new.places.firstIndex { !known.contains($0) } : nil
        choice = added ?? new.places.firstIndex(of: present) ?? 0
    }

    func tryNextAddress() {
        guard !address.alternatives.isEmpty else { return }
        choice = (choice + 1) % (address.alternatives.count + 1)
        hasAnswered = false
    }
}
