import Glibc

/// Why nothing can listen at an address: one sentence that names it.
package struct ListenError: Error, Hashable, Sendable, CustomStringConvertible {
    package let address: HostPort
    /// The system's error number. Nil: the host's name has no address here.
    package let code: Int32?

    package init(_ address: HostPort, code: Int32?) {
        self.address = address
        self.code = code
    }

    package var description: String { "cannot listen on \(address): \(reason)" }

    private var reason: String {
        switch code {
        case nil: "the host name does not resolve on this machine"
        case EADDRNOTAVAIL: "this machine has no such address"
        case EADDRINUSE: "another program is listening there"
        case let code?: String(cString: strerror(code))
        }
    }
}
