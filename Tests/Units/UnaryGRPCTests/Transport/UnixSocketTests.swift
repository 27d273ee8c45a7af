import Foundation
import NIOCore
import Testing
import Transport
import UnaryGRPC

@Suite(.timeLimit(.minutes(1))) struct UnixSocketTests {
    private func client(_ path: String) throws -> UnaryClient { try .calling(.unixSocket(path: path)) }

    @Test func `a unix socket serves with its mode and knows the caller's user`() async throws {
        let path = freshSocketPath()
        let server = UnaryServer.serving()
        try await server.listen(unixSocket: UnixSocketOptions(path: path, mode: 0o600))
        let mode = try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int
        #expect(mode == 0o600)
        #expect(String(buffer: try await client(path).echo("Who")) == "uid \(getuid())")
        await server.shutdown()
        #expect(!FileManager.default.fileExists(atPath: path))
    }

    @Test func `a stale socket is reclaimed and a live one is not`() async throws {
        let path = freshSocketPath()
        let first = UnaryServer.serving()
        try await first.listen(unixSocket: UnixSocketOptions(path: path))
        let second = UnaryServer.serving()
        await #expect(throws: TransportError.self) {
            try await second.listen(unixSocket: UnixSocketOptions(path: path))
        }
        // A hard link survives the clean exit as the socket that nobody answers on.
        try FileManager.default.linkItem(atPath: path, toPath: path + ".stale")
        await first.shutdown()
        try FileManager.default.moveItem(atPath: path + ".stale", toPath: path)
        try await second.listen(unixSocket: UnixSocketOptions(path: path))
        await second.shutdown()
    }

    @Test func `of many that want a socket left behind at the same time one gets it, and answers there`() async throws {
        for _ in 0..<20 {
            let path = freshSocketPath()
            try leaveBehind(path)
            let servers = (0..<8).map { _ in UnaryServer.serving() }
            let winners = await withTaskGroup(of: Int?.self) { group -> [Int] in
                for (index, server) in servers.enumerated() {
                    group.addTask {
                        do {
                            try await server.listen(unixSocket: UnixSocketOptions(path: path))
                            return index
                        } catch {
                            #expect("\(error)".contains("in use"), "\(error)")
                            return nil
                        }
                    }
                }
                return await group.compactMap(\.self).reduce(into: [Int]()) { $0.append($1) }
            }
            try #require(winners.count == 1)
            try await client(path).echo()
            await servers[winners[0]].shutdown()
            #expect(!FileManager.default.fileExists(atPath: path))
        }
    }

    @Test func `the end of one server leaves the socket of the next alone`() async throws {
        let path = freshSocketPath()
        let first = UnaryServer.serving()
        try await first.listen(unixSocket: UnixSocketOptions(path: path))
        try FileManager.default.removeItem(atPath: path)
        let second = UnaryServer.serving()
        try await second.listen(unixSocket: UnixSocketOptions(path: path))
        await first.shutdown()
        try await client(path).echo()
        await second.shutdown()
        #expect(!FileManager.default.fileExists(atPath: path))
    }

    @Test func `a socket whose file or directory was taken away is missed, and made again`() async throws {
        let directory = freshSocketPath()
        let path = "\(directory)/a.sock"
        let (server, options) = (UnaryServer.serving(), UnixSocketOptions(path: path))
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: false)
        defer { try? FileManager.default.removeItem(atPath: directory) }
        try await server.listen(unixSocket: options)
        let early = try client(path)
        try await early.echo()
        #expect(server.isFound(atUnixSocket: path))
        for removed in [path, directory] {
            try FileManager.default.removeItem(atPath: removed)
            #expect(!server.isFound(atUnixSocket: path))
            if removed == directory {
                await #expect(throws: TransportError.self) { try await server.listen(unixSocket: options) }
                try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: false)
            }
            try await server.listen(unixSocket: options)
            #expect(server.isFound(atUnixSocket: path))
            for client in [try client(path), early] { try await client.echo() }
        }
        await server.shutdown()
        #expect(!FileManager.default.fileExists(atPath: path))
    }

    @Test func `owner and group are set, and what cannot be set leaves nothing behind`() async throws {
        let path = freshSocketPath()
        let options = UnixSocketOptions(path: path, mode: 0o640, owner: getuid() + 1, group: getgid() + 1)
        let server = UnaryServer.serving()
        guard getuid() == 0 else {
            await #expect(throws: TransportError.self) { try await server.listen(unixSocket: options) }
            #expect(!FileManager.default.fileExists(atPath: path))
            return
        }
        try await server.listen(unixSocket: options)
        let found = try FileManager.default.attributesOfItem(atPath: path)
        #expect(found[.ownerAccountID] as? Int == Int(getuid()) + 1)
        #expect(found[.groupOwnerAccountID] as? Int == Int(getgid()) + 1)
        #expect(found[.posixPermissions] as? Int == 0o640)
        await server.shutdown()
    }

    @Test func `other files, abstract names and modes for everyone are refused`() async throws {
        let path = freshSocketPath()
        try Data("keep".utf8).write(to: URL(fileURLWithPath: path))
        let link = freshSocketPath()
        try FileManager.default.createSymbolicLink(atPath: link, withDestinationPath: path)
        let directory = freshSocketPath()
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: false)
        for options in [
            UnixSocketOptions(path: path), UnixSocketOptions(path: link), UnixSocketOptions(path: directory),
            UnixSocketOptions(path: "@name"), UnixSocketOptions(path: freshSocketPath(), mode: 0o666),
            UnixSocketOptions(path: freshSocketPath() + "/nowhere.sock"),
        ] { await #expect(throws: TransportError.self) { try await UnaryServer.serving().listen(unixSocket: options) } }
        #expect(try Data(contentsOf: URL(fileURLWithPath: path)) == Data("keep".utf8))
        for path in [link, path, directory] { try FileManager.default.removeItem(atPath: path) }
    }

    /// A socket as a killed process leaves it.
    private func leaveBehind(_ path: String) throws {
        let descriptor = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0)
        defer { close(descriptor) }
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
        let result = withUnsafePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
            }
        }
        try #require(result == 0)
    }
}
