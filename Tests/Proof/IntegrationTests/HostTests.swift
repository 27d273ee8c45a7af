import Files
import Foundation
import Glibc
import LocalDeployment
import TestSupport
import Testing

/// What a host does to a node: limits, files of others, and a death at a bad moment.
@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(2)))
struct HostTests {
    /// Starts a program that may lock no memory; root could otherwise do it without a limit.
    private static let withoutLocks: [String] = {
        let limit = ["/usr/bin/prlimit", "--memlock=0:0"]
        return geteuid() == 0
            ? ["/usr/bin/setpriv", "--bounding-set=-ipc_lock", "--inh-caps=-ipc_lock"] + limit : limit
    }()

    @Test("Without lockable memory a production node does not start, and one for development says what is wrong")
    func lockedMemory() async throws {
        try await SoleNode.run { node in
            let exposed = "memory for keys cannot be locked"
            let production = try await node.launch(by: Self.withoutLocks, profile: "production")
            #expect(production.code == 1, "\(production.text)")
            #expect(production.text.contains(exposed) && production.text.contains("LimitMEMLOCK"))
            let development = try await node.launch(by: Self.withoutLocks, profile: "development") {
                $0.contains("node started")
            }
            #expect(development.code == nil, "\(development.text)")
            #expect(development.text.contains(exposed))
        }
    }

    @Test("The production profile refuses an unoptimized build, after its other checks, and the log names the build")
    func unoptimizedBuild() async throws {
        try await SoleNode.run { node in
            let development = try await node.launch(profile: "development") { $0.contains("node started") }
            #expect(development.text.contains("+unoptimized") == !BuildFolder.isOptimized, "\(development.text)")
            let production = try await node.launch(profile: "production") { $0.contains("node started") }
            // With a small memlock limit an earlier check speaks first.
            let isExposed = development.text.contains("keys are not protected from swap or dumps")
            let isRefused = production.text.contains("unoptimized build, which the production profile refuses")
            #expect(isRefused == (!BuildFolder.isOptimized && !isExposed), "\(production.text)")
            #expect(production.code == (isRefused || isExposed ? 1 : nil), "\(production.text)")
        }
    }

    @Test("Another passphrase than that of the node's files is named together with the file that it does not open")
    func otherPassphrase() async throws {
        try await SoleNode.run { node in
            try await node.start()
            try await node.stop()
            try PrivateFile.write("another one", to: node.files.passphrasePath, replacing: true)
            let (code, text) = try await node.launch(profile: "development")
            #expect(code == 1)
            let sealed = "\(node.files.dataPath)/secrets/node-key.sealed"
            #expect(
                text.contains("\(sealed) cannot be opened with the passphrase in \(node.files.passphrasePath)"),
                "\(text)")
        }
    }

    @Test("A node starts whose process died while the audit log changed its journal mode")
    func journalLeftBehind() async throws {
        try await SoleNode.run { node in
            try await node.start()
            try await node.stop()
            let audit = "\(node.files.dataPath)/audit"
            let name = try #require(
                try FileManager.default.contentsOfDirectory(atPath: audit).first { $0.hasSuffix(".sqlite") })
            // A rollback journal as SQLite begins it: nothing was changed yet, and nobody removed it.
            let size = try #require(
                try FileManager.default.attributesOfItem(atPath: "\(audit)/\(name)")[.size] as? Int)
            var journal: [UInt8] = [0xd9, 0xd5, 0x05, 0xf9, 0x20, 0xa1, 0x63, 0xd7]
            for number in [0, 1, size / 4096, 512, 4096] as [Int] {
                withUnsafeBytes(of: UInt32(number).bigEndian) { journal += $0 }
            }
            journal += [UInt8](repeating: 0, count: 512 - journal.count)
            try Data(journal).write(to: URL(fileURLWithPath: "\(audit)/\(name)-journal"))
            try await node.start()
        }
    }
}
