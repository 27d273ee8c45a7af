import Files
import FoundationEssentials
import Synchronization
package import TestSupport

/// A released commit: its programs, and the files of a federation that they left behind.
package struct Release: Sendable, Equatable, CustomStringConvertible {
    package let commit: String
    package let version: String
    /// The highest feature level that its programs know.
    package let highestFeatureLevel: UInt32
    /// The file name of its stored federation.
    private let federationArchive: String

    package var description: String { version }

    package static let first = Release(
        commit: "c0fddbf", version: "0.1", highestFeatureLevel: 1, federationArchive: "federation.tar.xz")
    package static let second = Release(
        commit: "b57767f", version: "0.2", highestFeatureLevel: 4, federationArchive: "stored.tar.xz")
    package static let third = Release(
        commit: "f4e32f16", version: "0.3", highestFeatureLevel: 5, federationArchive: "stored.tar.xz")

    /// Oldest first. `tools/released` and `Tests/EndToEnd/releases.py` name the same commits.
    package static let all = [first, second, third]
    package static var latest: Release { all[all.count - 1] }

    /// Where the archives of releases are, if the checkout has them beside it.
    package static let sharedFolder = {
        let parent = SourceTree.root.split(separator: "/", omittingEmptySubsequences: false).dropLast()
        return parent.joined(separator: "/") + "/shared/released"
    }()

    // MARK: Programs

    private static let unpacking = Mutex<Void>(())

    private var programsArchive: String { "\(Self.sharedFolder)/\(commit)/programs.tar.xz" }
    private var buildFolder: String { "\(SourceTree.root)/.build/released/\(commit)" }
    private var unpacked: FederationPrograms { FederationPrograms(folder: "\(buildFolder)/bin") }

    /// Whether its programs are in an archive, or were built by `make released`.
    package var hasPrograms: Bool { TextFile.exists(programsArchive) || unpacked.areComplete }

    /// Throws unless its programs are there.
    package func checkPrograms() throws(TestFailure) {
        guard hasPrograms else { throw TestFailure("the programs of \(version) are missing; run 'make released'") }
    }

    /// The released programs. An archive is unpacked once, to where `make released` puts them.
    package func programs() async throws -> FederationPrograms {
        try checkPrograms()
        return try await blocking {
            // Suites run side by side.
            try Self.unpacking.withLock { _ in
                if !unpacked.areComplete { try unpackPrograms() }
                return unpacked
            }
        }
    }

    /// Blocks. The programs appear by one renaming, so that an interrupted run leaves no half of one.
    private func unpackPrograms() throws {
        let draft = "\(buildFolder).\(UInt32.random(in: .min ... .max))"
        defer { try? FileManager.default.removeItem(atPath: draft) }
        try Self.unpack(programsArchive, into: draft)
        guard FederationPrograms(folder: "\(draft)/bin").areComplete else {
            throw TestFailure("\(programsArchive) lacks a program")
        }
        // Another process may have been quicker, and may run its programs already.
        if unpacked.areComplete { return }
        try? FileManager.default.removeItem(atPath: buildFolder)
        try FileManager.default.moveItem(atPath: draft, toPath: buildFolder)
    }

    // MARK: The stored federation

    /// The archive that the project keeps as test data.
    package var federationPath: String { "\(SourceTree.root)/Tests/Fixtures/released/\(commit)/\(federationArchive)" }
    /// The archive as it was published. Not every checkout has it.
    package var sharedFederationPath: String { "\(Self.sharedFolder)/\(commit)/\(federationArchive)" }

    /// Unpacks the files of the stopped federation, and returns their folder below the directory.
    package func unpackFederation(into directory: String) async throws -> String {
        try await blocking { try Self.unpack(federationPath, into: directory) }
        return "\(directory)/fixture"
    }

    /// Blocks.
    private static func unpack(_ archive: String, into directory: String) throws {
        try PrivateFile.makeDirectory(directory)
        let end = try runProgram(
            "/bin/tar", ["--extract", "--no-same-owner", "--file", archive, "--directory", directory])
        guard end.code == 0 else { throw TestFailure("\(archive) is not unpacked: \(end)") }
    }
}
