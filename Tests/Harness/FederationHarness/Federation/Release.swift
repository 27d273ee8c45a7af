import Files
import FoundationEssentials
import Synchronization
package import TestSupport

/// A released commit: its programs, and the files of a federation that they left behind. Both are kept beside the
/// package, in a folder for each.
package struct Release: Sendable, CustomStringConvertible {
    package let commit: String

    package var description: String { commit }

    package static let folder = {
        let parent = SourceTree.root.split(separator: "/", omittingEmptySubsequences: false).dropLast()
        return parent.joined(separator: "/") + "/shared/released"
    }()

    /// Every release that has both archives.
    package static let all: [Release] = {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
        return names.sorted().map(Release.init).filter {
            TextFile.exists($0.path("programs")) && TextFile.exists($0.path("federation"))
        }
    }()
    package static var arePresent: Bool { !all.isEmpty }

    /// The one whose programs were packed last.
    package static func latest() throws(TestFailure) -> Release {
        let packed = { (release: Release) in
            let attributes = try? FileManager.default.attributesOfItem(atPath: release.path("programs"))
            return attributes?[.modificationDate] as? Date ?? .distantPast
        }
        guard let latest = all.max(by: { packed($0) < packed($1) }) else {
            throw TestFailure("there are no released programs in \(folder)")
        }
        return latest
    }

    private func path(_ archive: String) -> String { "\(Self.folder)/\(commit)/\(archive).tar.xz" }

    // MARK: Unpacking

    private static let unpacking = Mutex<Void>(())

    /// The released programs. They are unpacked once, beside those of the build.
    package func programs() async throws -> FederationPrograms {
        let home = "\(SourceTree.root)/.build/released"
        let found = FederationPrograms(folder: "\(home)/\(commit)/bin")
        return try await blocking {
            // Suites run side by side.
            try Self.unpacking.withLock { _ in
                if found.areComplete { return found }
                let draft = "\(home)/\(commit).\(UInt32.random(in: .min ... .max))"
                try unpack("programs", into: draft)
                try FileManager.default.moveItem(atPath: draft, toPath: "\(home)/\(commit)")
                guard found.areComplete else { throw TestFailure("\(path("programs")) lacks a program") }
                return found
            }
        }
    }

    /// Unpacks the files of the stopped federation, and returns their folder below the directory.
    package func unpackFederation(into directory: String) async throws -> String {
        try await blocking { try unpack("federation", into: directory) }
        return "\(directory)/fixture"
    }

    /// Blocks.
    private func unpack(_ archive: String, into directory: String) throws {
        try PrivateFile.makeDirectory(directory)
        let end = try runProgram(
            "/bin/tar", ["--extract", "--no-same-owner", "--file", path(archive), "--directory", directory])
        guard end.code == 0 else { throw TestFailure("\(path(archive)) is not unpacked: \(end)") }
    }
}
