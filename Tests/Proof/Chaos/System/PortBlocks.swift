import Glibc
import Synchronization

/// Keeps runs that share this machine's loopback out of each other's ports.
///
/// A port that is free now may be that of another run's node, which has not started yet or was killed. So a run claims
/// a block by binding its first port for UDP, which no node uses. The kernel ends the claim with the process.
enum PortBlocks {
    static let size = 100

    /// The first ports of the blocks that this process has.
    private static let claimed = Mutex<Set<Int>>([])

    /// Whether all blocks with these ports belong to this process now. The ports begin at a multiple of `size`.
    static func claim(_ ports: Range<Int>) -> Bool {
        claimed.withLock { claimed in
            for first in stride(from: ports.lowerBound, to: ports.upperBound, by: size) where !claimed.contains(first) {
                guard hold(UInt16(first)) else { return false }
                claimed.insert(first)
            }
            return true
        }
    }

    private static func hold(_ port: UInt16) -> Bool {
        let descriptor = socket(AF_INET, Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return false }
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = port.bigEndian
        address.sin_addr.s_addr = inet_addr("127.0.0.1")
        let result = withUnsafePointer(to: address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
        if result != 0 { close(descriptor) }
        return result == 0
    }
}
