import ArgumentParser
import Backup
import ClientAPI
import FoundationEssentials
import NIOCore
import ObjectStorage
import ProgramSupport
import SwiftProtobuf

/// Carries the files of a backup from a node to an archive. All of it is ciphertext here.
struct BackupTransfer {
    struct Written: Encodable {
        let backup: String
        @Nullable var time: String?
        let index: UInt64
        let keys: Int
        let chunks: Int
        var chunksWritten = 0
        var bytesWritten = 0

        var text: String {
            "backup \(backup): \(keys) keys up to entry \(index); \(chunksWritten) of \(chunks) chunks written, "
                + "\(bytesWritten) bytes"
        }
    }

    let client: FailoverClient
    let archive: BackupArchive
    let timeout: TimeAmount

    init(_ client: FailoverClient, _ archive: BackupArchive, options: FederationOptions) {
        self.client = client
        self.archive = archive
        timeout = .seconds(Int64(options.seconds ?? 120))
    }

    /// Writes the chunks that the archive lacks, then the shares, and last the manifest. A turnover or the loss of the
    /// node ends an attempt, and the next one goes on from the chunks that are there.
    func create(shares: BackupArchive, interval: Int64) async throws -> Written {
        for _ in 0..<5 {
            do {
                return try await attempt(shares: shares, interval: interval)
            } catch let error as ClientError where [.generationConflict, .unreachable].contains(error.code) {
                try await Task.sleep(for: .seconds(1))
            }
        }
        return try await attempt(shares: shares, interval: interval)
    }

    private func attempt(shares: BackupArchive, interval: Int64) async throws -> Written {
        var request = Claviger_V1_BeginBackupRequest()
        request.placement = archive.placement
        (request.location, request.sharesLocation) = (archive.location.description, shares.location.description)
        let begun: Claviger_V1_BackupSession = try await call(.beginBackup, request, node: nil)
        let manifest = try BackupManifest(file: Array(begun.manifest))
        var written = Written(
            backup: manifest.id, time: Timestamp.text(manifest.time), index: manifest.index, keys: manifest.keys,
            chunks: manifest.chunks.count)
        // Chunks that are there are read, since a new backup must not stand on a damaged one.
        for (number, name) in manifest.chunks.enumerated() where try await archive.chunk(name) == nil {
            let ask = Claviger_V1_ChunkRequest.with { ($0.session, $0.number) = (begun.session, UInt32(number)) }
            let chunk = Array((try await call(.readChunk, ask, node: begun.node) as Claviger_V1_ChunkResponse).chunk)
            guard BackupCipher.name(of: chunk) == name else {
                throw CommandFailure("node \(begun.node) sent a chunk that its manifest does not have")
            }
            try await archive.put(chunk: chunk, as: name)
            written.chunksWritten += 1
            written.bytesWritten += chunk.count
        }
        for file in begun.shares.map(Array.init) { try await shares.store.put(file, as: EpochShare(file: file).name) }
        try await archive.put(manifest: Array(begun.manifest), as: manifest.id)
        let end = Claviger_V1_FinishBackupRequest.with { ($0.session, $0.intervalMs) = (begun.session, interval) }
        let _: Claviger_V1_ChunkResponse = try await call(.finishBackup, end, node: begun.node)
        return written
    }

    private func call<Response: Message>(
        _ method: BackupMethod, _ request: some Message, node: String?
    ) async throws -> Response {
        try await client.call(method, request, node: node, placement: archive.placement, timeout: timeout)
    }
}

/// Repeats work on a schedule, in the foreground.
enum Schedule {
    /// Runs until a signal ends the program. What fails is said, and tried again within a minute.
    static func run(every period: PeriodArgument, _ work: () async throws -> Void) async throws -> Never {
        while true {
            var next = ContinuousClock.now + .milliseconds(period.milliseconds)
            do {
                try await work()
            } catch {
                Console.complain("claviger: \(error)")
                next = min(next, .now + .seconds(60))
            }
            try await Task.sleep(until: next)
        }
    }

    static func check(_ period: PeriodArgument?) throws {
        guard period.map({ (60_000...366 * 86_400_000).contains($0.milliseconds) }) ?? true else {
            throw ValidationError("--every: the time is not from 1m to 366d")
        }
    }
}
