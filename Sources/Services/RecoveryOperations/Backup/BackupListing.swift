import Backup

/// A manifest while it gets the names of its chunks. Naming a chunk requires encrypting it.
struct BackupListing: Sendable {
    private let plaintexts: BackupPlaintexts
    private(set) var manifest: BackupManifest
    /// In the order of the manifest's chunks.
    private var places: [BackupPlaintexts.Place] = []
    private(set) var listedRuns = 0

    init(_ manifest: BackupManifest, of plaintexts: BackupPlaintexts) {
        self.manifest = manifest
        self.plaintexts = plaintexts
    }

    var isComplete: Bool { listedRuns == plaintexts.runCount }

    /// The listing after about this much further work, and after at least one run.
    func continued(for time: Duration, under cipher: BackupCipher) throws -> BackupListing {
        let end = ContinuousClock.now + time
        var next = self
        while !next.isComplete {
            let run = next.listedRuns
            for (part, chunk) in try plaintexts.chunks(ofRun: run).enumerated() {
                next.manifest.chunks.append(BackupCipher.name(of: try cipher.seal(chunk)))
                next.places.append(BackupPlaintexts.Place(run: run, part: part))
            }
            next.listedRuns += 1
            if ContinuousClock.now >= end { break }
        }
        return next
    }

    /// That of a chunk which the manifest names.
    func plaintext(ofChunk number: Int) throws -> [UInt8] {
        let place = places[number]
        return try plaintexts.chunks(ofRun: place.run)[place.part]
    }
}
