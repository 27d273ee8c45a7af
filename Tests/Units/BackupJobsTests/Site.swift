import Backup
import BackupJobs
import Bytes
import ClientAPI
import Foundation
import KeyCrypto
import KeyModel
import ObjectStorage
import Synchronization
import TestSupport

/// Milliseconds since 1970 of a day in 2020, so that no date of a test depends on the machine's clock.
func date(ofDay number: Int64) -> Int64 { 1_577_836_800_000 + number * 86_400_000 }

func checkValue(ofEpoch epoch: UInt32) -> [UInt8] { [UInt8](repeating: UInt8(epoch), count: 16) }

/// A backup of the placement `eu`. Unless the test says otherwise, its history has come as far as its date.
struct Saved: Sendable {
    var day: Int64
    var index: UInt64?
    var term: UInt64 = 1
    /// Nil for a manifest of format 1.
    var generation: UInt64? = 0
    var epoch: UInt32 = 1
    var keys = 3
    var cluster = "07"
    /// The contents of the chunks.
    var chunks: [String] = []
    /// The trail, as the number of each mark with the index of its last write. With any, the format is 3.
    var marks: [(id: UInt64, last: UInt64)] = []
    var copy: UInt64?

    var time: Int64 { date(ofDay: day) }
    var id: String { manifest.id }
    var summary: BackupSummary { BackupSummary(manifest) }

    var manifest: BackupManifest {
        var manifest = BackupManifest()
        manifest.format = generation == nil ? 1 : marks.isEmpty ? 2 : 3
        manifest.copy = copy
        manifest.trail = Trail(
            marks: marks.map { Trail.Mark(id: MarkID(high: 0, low: $0.id), term: $0.id, first: 1, last: $0.last) })
        manifest.generation = generation
        (manifest.cluster, manifest.placement, manifest.node, manifest.jurisdictions) = (cluster, "eu", "a", ["EU"])
        (manifest.time, manifest.term, manifest.index) = (time, term, index ?? UInt64(day))
        (manifest.keys, manifest.required, manifest.custodians) = (keys, 2, ["ann", "bob"])
        manifest.epochs = [.init(number: epoch, checkValue: checkValue(ofEpoch: epoch))]
        manifest.chunks = chunks.map { BackupCipher.name(of: Array($0.utf8)) }
        return manifest
    }
}

/// A share that is whole, although no key opens it. Its folder is named after `holder`.
func share(
    ofEpoch epoch: UInt32, custodian: String = "ann", holder: String? = nil, wipeAfter: Int64 = date(ofDay: 0)
) throws -> EpochShare {
    let label: [String: Any] = [
        "format": 1, "cluster": "07", "placement": "eu", "jurisdictions": ["EU"], "split": "0011223344556677",
        "epoch": ["number": epoch, "checkValue": Hexadecimal.encode(checkValue(ofEpoch: epoch))] as [String: Any],
        "required": 2, "number": custodian == "ann" ? 1 : 2, "custodian": custodian, "wipeAfter": wipeAfter,
    ]
    let fields: [String: Any] = [
        "label": label, "recipient": fingerprint(of: holder ?? custodian),
        "sealed": Data(count: 1168).base64EncodedString(),
    ]
    return try EpochShare(file: Array(JSONSerialization.data(withJSONObject: fields)))
}

func fingerprint(of custodian: String) -> String { BackupCipher.name(of: Array(custodian.utf8)) }

/// What the nodes answer a prune: on day 100, backups are kept for 30 days.
func retention(epochs: [UInt32] = [1], isBackupUnfinished: Bool = false) -> Claviger_V1_BackupRetention {
    var terms = Claviger_V1_BackupRetention()
    terms.clusterID = "07"
    terms.now = date(ofDay: 100)
    terms.retentionMs = date(ofDay: 30) - date(ofDay: 0)
    terms.epochKeys = epochs.map { Data(checkValue(ofEpoch: $0)) }
    terms.isBackupUnfinished = isBackupUnfinished
    return terms
}

/// A placement that has a history, and keeps the names of the backups that it is told of.
final class RecordingLedger: SourceLedger, Sendable {
    private let history: KnownHistory
    private let names = Mutex<[String]>([])

    init(_ history: KnownHistory = KnownHistory()) { self.history = history }

    var noted: [String] { names.withLock { $0 } }

    func knownHistory(ofPlacement placement: String) -> KnownHistory { history }

    func note(_ manifest: [UInt8], in placement: String) throws {
        let id = try BackupManifest(file: manifest).id
        names.withLock { $0.append(id) }
    }
}

extension BackupBranches {
    /// As below feature level 6.
    static let unknown = BackupBranches(BackupCatalog([]), beside: KnownHistory())
}

/// A location in a temporary folder.
final class Site: Sendable {
    let location: ObjectLocation
    let store: any ObjectStore
    private let folder: TemporaryFolder

    init(_ backups: [Saved] = []) async throws {
        folder = try TemporaryFolder()
        location = try ObjectLocation(parsing: folder.path)
        store = try location.open()
        for backup in backups { try await add(backup) }
    }

    var archive: BackupArchive { BackupArchive(store: store, location: location, placement: "eu") }

    func catalog() async throws -> BackupCatalog { try await archive.catalog() }

    static func path(of backup: Saved) -> String { "eu/manifests/\(backup.id)" }
    static func path(ofChunk content: String) -> String { "eu/chunks/\(BackupCipher.name(of: Array(content.utf8)))" }

    func add(_ backup: Saved) async throws {
        for chunk in backup.chunks { try await add(chunk: chunk) }
        let cipher = BackupCipher(epochKey: try SharedSecret(copying: [UInt8](repeating: 1, count: 32)))
        try await store.put(backup.manifest.sealed(by: cipher), as: Self.path(of: backup))
    }

    func add(chunk: String) async throws { try await store.put(Array(chunk.utf8), as: Self.path(ofChunk: chunk)) }
    func add(_ share: EpochShare) async throws { try await store.put(share.file(), as: share.name) }

    /// Leaves zeros, as a removal does that is interrupted.
    func damage(_ path: String) async throws { try await store.put([0, 0, 0], as: path) }

    func names(below prefix: String = "eu/") async throws -> [String] {
        try await store.list(prefix: prefix).map(\.name)
    }

    /// The contents of all chunks, sorted.
    func chunks() async throws -> [String] {
        var contents: [String] = []
        for name in try await names(below: "eu/chunks/") {
            contents.append(String(decoding: try await store.get(name, limit: 100) ?? [], as: UTF8.self))
        }
        return contents.sorted()
    }
}

/// A store that keeps some objects. It answers their removal with an error, or without one as if they were gone.
struct StubbornStore: ObjectStore {
    let base: any ObjectStore
    let kept: Set<String>
    let refusal: ObjectStoreError?

    func remove(_ name: String) async throws(ObjectStoreError) {
        guard kept.contains(name) else { return try await base.remove(name) }
        if let refusal { throw refusal }
    }

    func put(_ bytes: [UInt8], as name: String) async throws(ObjectStoreError) { try await base.put(bytes, as: name) }

    func get(_ name: String, limit: Int) async throws(ObjectStoreError) -> [UInt8]? {
        try await base.get(name, limit: limit)
    }

    func objects(prefix: String) async throws(ObjectStoreError) -> [StoredObject] {
        try await base.objects(prefix: prefix)
    }

    func traces(prefix: String) async throws(ObjectStoreError) -> ObjectTraces { try await base.traces(prefix: prefix) }
    func close() async { await base.close() }
}

/// The text of the error that the work throws, or an empty one.
func failure<Value>(of work: () async throws -> Value) async -> String {
    do {
        _ = try await work()
        return ""
    } catch {
        return "\(error)"
    }
}
