package import NIOCore
import Transport

/// The limits that all KMIP ports of a node share.
package struct KMIPPortLimits: Sendable {
    /// The connections of bound callers. One more ends the one that has been idle for longest.
    package var connections = 1024
    /// Pending TLS handshakes, and as many connections again whose caller is not known to be bound.
    package var handshakes = 128
    package var handshakeTime = TimeAmount.seconds(10)
    /// From the first byte of a message to its last, and again for the caller to take the response.
    package var transferTime = TimeAmount.seconds(30)
    /// Many clients keep a connection for days and notice late that it has ended, so this is long.
    package var idleTime = TimeAmount.hours(1)
    /// How long a refused caller has to send a message and read the reason.
    var refusalTime = TimeAmount.seconds(2)
    /// How long a running message may take when the node leaves.
    var drainTime = TimeAmount.seconds(5)
    /// A longer message counts as large. That of a refused caller is not read.
    var smallMessageBytes = 64 << 10
    /// The large messages in memory at a time, in all and of one binding.
    var largeMessages = (total: 64, ofBinding: 16)

    package init() {}

    /// No binding can push out all the connections of the others.
    var connectionsOfBinding: Int { max(4, connections / 4) }

    /// The descriptors that the ports can take.
    package var sockets: Int { ListenerOptions.socketsNeeded(connections: connections, handshakes: 2 * handshakes) }

    /// Lowers the limits until about so many sockets suffice.
    package mutating func fit(sockets available: Int) {
        guard available < sockets else { return }
        handshakes = min(handshakes, max(4, available / 16))
        connections = min(connections, max(8, (available - 2 * handshakes) / 9 * 8))
    }
}
