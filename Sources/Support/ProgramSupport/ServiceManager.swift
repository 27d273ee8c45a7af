import Glibc

/// Tells systemd how a service fares, by the protocol of sd_notify(3): one datagram to `NOTIFY_SOCKET`. That page
/// declares the protocol stable, so that programs need no libsystemd.
package enum ServiceManager {
    /// What a service has to tell.
    package enum State: Sendable {
        case ready, stopping
        /// A line for `systemctl status`.
        case status(String)

        fileprivate var assignment: String {
            switch self {
            case .ready: "READY=1"
            case .stopping: "STOPPING=1"
            case .status(let text): "STATUS=" + String(text.prefix(900).map { $0.isNewline ? " " : $0 })
            }
        }
    }

    /// Whether a manager asked to be told.
    package static var isListening: Bool { getenv("NOTIFY_SOCKET").map { $0.pointee != 0 } ?? false }

    /// Does nothing where no manager asked for it. A failure is said on standard error, and the service goes on.
    package static func notify(_ states: State...) {
        guard let path = getenv("NOTIFY_SOCKET").map({ String(cString: $0) }), !path.isEmpty else { return }
        let code = send(states.map(\.assignment).joined(separator: "\n"), to: path)
        guard code != 0 else { return }
        Console.complain("the service manager at \(path) cannot be notified: \(String(cString: strerror(code)))")
    }

    /// Returns 0, or an error number.
    private static func send(_ text: String, to path: String) -> Int32 {
        var address = sockaddr_un()
        var name = Array(path.utf8)
        guard name.count < MemoryLayout.size(ofValue: address.sun_path) else { return ENAMETOOLONG }
        // An abstract name begins with a zero, which no variable can hold.
        if path.hasPrefix("@") { name[0] = 0 } else if !path.hasPrefix("/") { return EAFNOSUPPORT }
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: name) }
        let sender = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard sender >= 0 else { return errno }
        defer { close(sender) }
        // A busy manager is waited for, but one that reads nothing must not hold the service.
        var patience = timeval(tv_sec: 1, tv_usec: 0)
        guard setsockopt(sender, SOL_SOCKET, SO_SNDTIMEO, &patience, socklen_t(MemoryLayout<timeval>.size)) == 0 else {
            return errno
        }
        let length = socklen_t(MemoryLayout<sa_family_t>.size + name.count)
        return withUnsafePointer(to: address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { target in
                while sendto(sender, text, text.utf8.count, Int32(MSG_NOSIGNAL), target, length) < 0 {
                    if errno != EINTR { return errno }
                }
                return 0
            }
        }
    }
}
