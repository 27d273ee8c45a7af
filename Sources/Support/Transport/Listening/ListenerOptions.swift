/// The socket settings of a `Listener`.
package struct ListenerOptions: Sendable {
    /// The number of TCP connections that may wait in the kernel to be accepted.
    package var backlog: Int32
    /// The number of accepted sockets that may be open at a time, in any state. One more is closed at once. Nil means
    /// no limit, which suits a protocol that closes the sockets it evicts without waiting for the other side.
    package var maximumSockets: Int?
    /// The size of one read from a socket. Nil lets the size adapt to the traffic.
    package var bytesPerRead: Int?
    /// The number of reads from one socket before the event loop serves the next socket.
    package var readsPerWakeup: UInt = 4
    /// While it lasts, accepted sockets send nothing and ignore what they receive.
    package var silence: Silence?

    package init(backlog: Int32) { self.backlog = backlog }

    /// The sockets that a TLS server with these limits needs: its connections, its handshakes, and a reserve for
    /// connections that are closing.
    package static func socketsNeeded(connections: Int, handshakes: Int) -> Int {
        connections + handshakes + max(8, connections / 8)
    }
}
