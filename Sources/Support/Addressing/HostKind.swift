import Glibc

/// What a host's text stands for. No name is looked up.
package enum HostKind: Hashable, Sendable {
    /// To be resolved.
    case name
    /// An address that one machine can have.
    case machine
    /// `0.0.0.0` and `::`: all addresses of the machine that listens, and none that anybody could call.
    case unspecified
    /// Multicast and broadcast.
    case group

    package init(_ host: String) {
        guard let bytes = Self.address(host) else {
            self = .name
            return
        }
        // An IPv4 address may be written as one of IPv6 (RFC 4291, section 2.5.5.2).
        let isMapped = bytes.count == 16 && bytes.prefix(10).allSatisfy { $0 == 0 } && bytes[10...11] == [0xff, 0xff]
        let part = isMapped ? bytes.suffix(4) : bytes[...]
        let first = part.first ?? 0
        if part.allSatisfy({ $0 == 0 }) {
            self = .unspecified
        } else if part.count == 4 ? (224...239).contains(first) || part.allSatisfy({ $0 == 255 }) : first == 0xff {
            self = .group
        } else {
            self = .machine
        }
    }

    /// Whether the host is an address that only this machine can reach. A name never is, because it can change.
    package static func isLoopback(_ host: String) -> Bool {
        guard let bytes = address(host) else { return false }
        return bytes.count == 4 ? bytes[0] == 127 : bytes == [UInt8](repeating: 0, count: 15) + [1]
    }

    /// The bytes of an address in any form that the system's resolver takes for one; nil for a name.
    private static func address(_ host: String) -> [UInt8]? {
        var hints = addrinfo()
        hints.ai_flags = AI_NUMERICHOST
        var found: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, nil, &hints, &found) == 0, let found else { return nil }
        defer { freeaddrinfo(found) }
        let raw = UnsafeRawPointer(found.pointee.ai_addr)
        switch found.pointee.ai_family {
        case AF_INET:
            return raw.map { withUnsafeBytes(of: $0.loadUnaligned(as: sockaddr_in.self).sin_addr) { Array($0) } }
        case AF_INET6:
            return raw.map { withUnsafeBytes(of: $0.loadUnaligned(as: sockaddr_in6.self).sin6_addr) { Array($0) } }
        default: return nil
        }
    }
}
