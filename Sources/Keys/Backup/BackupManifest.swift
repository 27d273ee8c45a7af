import Bytes
import FoundationEssentials
package import KeyModel
import Sovereignty
import TimeFormats

/// What a backup consists of. It names no key and no tenant, and is written last: a backup exists once it is there.
package struct BackupManifest: Codable, Hashable, Sendable {
    /// An epoch key that the backup needs.
    package struct Epoch: Codable, Hashable, Sendable {
        package var number: UInt32
        /// Hexadecimal, as all bytes here.
        package var checkValue: String

        package init(number: UInt32, checkValue: [UInt8]) {
            self.number = number
            self.checkValue = Hexadecimal.encode(checkValue)
        }
    }

    package static let sizeLimit = 900_000
    /// The highest format that this version reads.
    package static let newestFormat = 3
    /// How many marks of the trail a manifest has.
    private static let markCount = 64

    package var format = 1
    package var cluster = ""
    package var placement = ""
    package var jurisdictions: [String] = []
    package var node = ""
    /// Milliseconds since 1970. The backup has every write that was acknowledged before.
    package var time: Int64 = 0
    package var group: UInt64 = 0
    package var term: UInt64 = 0
    package var index: UInt64 = 0
    package var keys = 0
    package var custodians: [String] = []
    package var required = 0
    /// The last one encrypts the chunks.
    package var epochs: [Epoch] = []
    /// SHA-256 of each chunk as it is stored, in the order of their items.
    package var chunks: [String] = []
    /// Counts the restores in the placement's history. This and what follows are from format 2 on.
    package var generation: UInt64?
    /// How many of the first chunks hold the federation's revocations, policies and topology.
    package var federationChunks: Int?
    /// Where the caller said that the shares go.
    package var sharesLocation: String?
    /// The check value of the group's first epoch key. It differs whenever the placement was founded anew.
    package var founding: String?
    /// The last marks of the placement's trail. In format 3 only.
    private var marks: TrailText?
    /// The mark of the federation, if it was restored as a copy. In format 3 only.
    package var copy: UInt64?
    /// The latest date of the placement's commands, if that is after `time`. In format 3 only.
    package var clock: Int64?

    /// The last marks, and with them the backup's end. Nil below format 3.
    package var trail: Trail? {
        get { marks?.trail }
        set { marks = newValue.flatMap { TrailText($0.suffix(Self.markCount)) } }
    }

    package init() {}

    /// The feature level that a restore needs at least. Backups of format 1 say nothing of it.
    package var featureLevel: UInt32 {
        format >= 3 ? FeatureLevel.markedHistories : format == 2 ? FeatureLevel.safeRestores : FeatureLevel.first
    }

    /// Nothing that the placement has made, and the backup has, is dated later.
    package var latestDate: Int64 { clock ?? time }

    /// The backup's name, as `20261225T221500123Z`. It says nothing of the order of backups.
    package var id: String { Self.id(at: time) }

    static func id(at time: Int64) -> String {
        let seconds = TimestampFormat.basicText(seconds: time / 1000).dropLast()
        return "\(seconds)\(String(1000 + time % 1000).suffix(3))Z"
    }

    /// The bytes of a `ManifestFile`.
    package func sealed(by cipher: BackupCipher) throws(BackupError) -> [UInt8] {
        try ManifestFile.encode(self, under: cipher)
    }

    /// Reads a file. Without a cipher that shows damage, and not that a holder wrote it.
    package init(file: [UInt8], authenticatedBy cipher: BackupCipher? = nil) throws(BackupError) {
        let body = try ManifestFile.body(of: file, authenticatedBy: cipher)
        guard let manifest = try? JSONDecoder().decode(Self.self, from: Data(body)),
            (1...Self.newestFormat).contains(manifest.format),
            try CanonicalJSON.encode(manifest) == body
        else { throw BackupError("the manifest is of a format that this version does not know") }
        guard manifest.isSound else { throw BackupError("the manifest has a field that is out of range") }
        self = manifest
    }

    /// Texts become paths and lines of a terminal.
    private var isSound: Bool {
        let isDigits = { (text: String, count: Int) in Hexadecimal.decode(text)?.count == count }
        return NameRules.isName(placement) && NameRules.isName(node) && isDigits(cluster, cluster.utf8.count / 2)
            && jurisdictions.allSatisfy(NameRules.isJurisdiction) && (0..<253_402_300_800_000).contains(time)
            && custodians.allSatisfy { NameRules.isPrintable($0, 1...2048) } && keys >= 0 && term < 1 << 60
            && (1...64).contains(epochs.count) && epochs.allSatisfy { isDigits($0.checkValue, 16) }
            && (2...16).contains(required) && chunks.allSatisfy { isDigits($0, 32) } && fitsFormat
    }

    private var fitsFormat: Bool {
        guard (format == 3) == (trail != nil), (marks == nil) == (trail == nil) else { return false }
        guard copy == nil || format == 3 && copy != 0 else { return false }
        guard clock.map({ format == 3 && $0 > time && Milliseconds.isDate($0) }) ?? true else { return false }
        guard format >= 2 else {
            return generation == nil && federationChunks == nil && sharesLocation == nil && founding == nil
        }
        return generation ?? .max < 1 << 60 && (0...chunks.count).contains(federationChunks ?? 0)
            && sharesLocation.map { NameRules.isPrintable($0, 1...2048) } ?? true
            && founding.map { Hexadecimal.decode($0)?.count == 16 } ?? true
    }
}

/// Why a backup or a share cannot be used. Never carries a secret.
package struct BackupError: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// JSON of which equal values give equal bytes.
enum CanonicalJSON {
    static func encode(_ value: some Encodable) throws(BackupError) -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return try mapErrors(to: "JSON cannot be written") { Array(try encoder.encode(value)) }
    }
}

/// Puts one sentence in the place of a library's errors.
func mapErrors<Value>(to sentence: String, _ body: () throws -> Value) throws(BackupError) -> Value {
    do {
        return try body()
    } catch {
        throw error as? BackupError ?? BackupError(sentence)
    }
}
