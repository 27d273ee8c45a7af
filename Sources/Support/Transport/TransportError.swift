/// Why a listener, a connection or an identity cannot be set up. The message is safe to log.
package struct TransportError: Error, Sendable, CustomStringConvertible {
    package var message: String

    package init(_ message: String) { self.message = message }

    package var description: String { message }

    static let shutDown = TransportError("the server was shut down")
}
