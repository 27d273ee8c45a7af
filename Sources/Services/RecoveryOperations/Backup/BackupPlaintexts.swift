import KeyReplication
import Synchronization

/// The plaintexts of a backup's chunks. They are made again when asked for, so that only those of one run are kept.
final class BackupPlaintexts: Sendable {
    /// Where a chunk comes from.
    struct Place: Sendable {
        let run: Int
        let part: Int
    }

    private let federation: [[UInt8]]
    private let runs: BackupRuns
    /// A run may have hundreds of chunks, and callers ask for them in order.
    private let latest = Mutex<(run: Int, chunks: [[UInt8]])?>(nil)

    /// The federation's chunks, which may be none, count as the first run.
    init(federation: [[UInt8]], runs: BackupRuns) {
        self.federation = federation
        self.runs = runs
    }

    var runCount: Int { 1 + runs.count }

    func chunks(ofRun run: Int) throws -> [[UInt8]] {
        guard run > 0 else { return federation }
        if let known = latest.withLock({ $0 }), known.run == run { return known.chunks }
        let made = BackupChunks.encode(try runs.items(ofRun: run - 1))
        latest.withLock { $0 = (run, made) }
        return made
    }
}
