import Foundation
import Glibc
import LocalDeployment
import TestSupport
import Testing

/// Listens on a port that the system chooses, and gives one reply to each caller in a thread of its own.
final class LoopbackListener {
    let port: UInt16
    private let descriptor: Int32

    init(reply: String) throws {
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
        descriptor = try Self.listen(at: &address, family: AF_INET)
        port = UInt16(bigEndian: address.sin_port)
        answer(reply)
    }

    init(replyingAtIPv6 reply: String) throws {
        var address = sockaddr_in6()
        address.sin6_family = sa_family_t(AF_INET6)
        address.sin6_addr = in6addr_loopback
        descriptor = try Self.listen(at: &address, family: AF_INET6)
        port = UInt16(bigEndian: address.sin6_port)
        answer(reply)
    }

    private static func listen<Address>(at address: inout Address, family: Int32) throws -> Int32 {
        let descriptor = socket(family, Int32(SOCK_STREAM.rawValue), 0)
        try #require(descriptor >= 0)
        var length = socklen_t(MemoryLayout<Address>.size)
        let isBound = withUnsafeMutablePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(descriptor, $0, length) == 0 && Glibc.listen(descriptor, 8) == 0
                    && getsockname(descriptor, $0, &length) == 0
            }
        }
        try #require(isBound)
        return descriptor
    }

    private func answer(_ reply: String) {
        let descriptor = descriptor
        Thread.detachNewThread {
            while true {
                let caller = accept(descriptor, nil, nil)
                guard caller >= 0 else {
                    // Closed here alone: while this thread may still accept, the number must not become that of
                    // another listener.
                    close(descriptor)
                    return
                }
                var request = [UInt8](repeating: 0, count: 1024)
                _ = recv(caller, &request, request.count, 0)
                _ = send(caller, reply, reply.utf8.count, Int32(MSG_NOSIGNAL))
                close(caller)
            }
        }
    }

    deinit { shutdown(descriptor, Int32(SHUT_RDWR)) }
}

@Suite("Asking a port of this machine")
struct LoopbackProbeTests {
    @Test func `a socket's file alone does not say that somebody takes connections on it`() async throws {
        let path = FileManager.default.temporaryDirectory.path + "/claviger-\(UInt32.random(in: .min ... .max)).sock"
        defer { unlink(path) }
        #expect(!LoopbackProbe.isServed(socketPath: path))
        let descriptor = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        try #require(descriptor >= 0)
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
        let bound = withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
            }
        }
        try #require(bound == 0)
        #expect(!LoopbackProbe.isServed(socketPath: path))
        try #require(listen(descriptor, 1) == 0)
        #expect(LoopbackProbe.isServed(socketPath: path))
        close(descriptor)
        // A process that another test is starting has a copy of the descriptor for a moment.
        #expect(await eventually { !LoopbackProbe.isServed(socketPath: path) }, "who is killed leaves the file behind")
        #expect(!LoopbackProbe.isServed(socketPath: String(repeating: "long", count: 50)))
    }

    @Test(arguments: [
        ("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n", Int?.some(200)), ("HTTP/1.0 503 No\r\n\r\n", 503), ("", nil),
        ("HTTP/1.1", nil), ("SSH-2.0-OpenSSH_9.2\r\n", nil), ("HTTP/1.1 abc\r\n\r\n", nil),
    ])
    func `the status of an HTTP reply is read`(_ reply: String, _ status: Int?) throws {
        let listener = try LoopbackListener(reply: reply)
        #expect(
            LoopbackProbe.status(host: "127.0.0.1", port: listener.port, path: "/readyz", timeoutMilliseconds: 20_000)
                == status)
    }

    @Test(.enabled(if: IPv6.isAvailable, "\(IPv6.absence)"))
    func `a port at an IPv6 address is asked, and seen to be in use`() throws {
        let listener = try LoopbackListener(replyingAtIPv6: "HTTP/1.1 200 OK\r\n\r\n")
        #expect(
            LoopbackProbe.status(host: "::1", port: listener.port, path: "/readyz", timeoutMilliseconds: 20_000) == 200)
        #expect(!LoopbackProbe.isFree(host: "::1", port: listener.port))
    }

    @Test func `nobody at the port is no status`() throws {
        let port = try LoopbackListener(reply: "").port
        #expect(LoopbackProbe.status(host: "not an address", port: port, path: "/") == nil)
        #expect(LoopbackProbe.status(host: "127.0.0.1", port: 1, path: "/") == nil)
    }

    @Test(arguments: [
        ("localhost", "127.0.0.1"), ("127.0.0.1", "127.0.0.1"), ("127.1.2.3", "127.1.2.3"), ("10.0.0.1", nil),
        ("127.example", nil), ("", nil), ("::1", "::1"), ("::ffff:127.0.0.1", "::ffff:127.0.0.1"), ("::2", nil),
        ("::ffff:10.0.0.1", nil), ("::", nil), ("0.0.0.0", nil),
    ])
    func `only addresses of this machine are loopback addresses`(_ host: String, _ address: String?) {
        #expect(LoopbackProbe.loopbackAddress(of: host) == address)
    }
}
