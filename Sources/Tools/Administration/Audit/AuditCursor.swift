import Bytes
import ClientAPI
import Files
import FoundationEssentials

/// How far an exporter has delivered each log.
package struct AuditCursor: Codable, Equatable {
    /// A position in one log.
    package struct Place: Codable, Equatable {
        /// The log's identity: after a lost disk a node counts from 1 again.
        package var log: String
        package var sequence: Int64

        package init(_ page: AuditSource.Page, sequence: Int64) {
            log = Hexadecimal.encode(page.log)
            self.sequence = sequence
        }
    }

    /// The file that took the records, and its length then.
    package struct FileEnd: Codable, Equatable {
        package var inode: UInt64
        package var length: Int64
        /// SHA-256 of the last bytes before `length`, by which a copy of the file is known. Older cursors have none.
        package var tail: String?

        package init(inode: UInt64, length: Int64, tail: String? = nil) {
            self.inode = inode
            self.length = length
            self.tail = tail
        }
    }

    private var places: [String: Place] = [:]
    package var file: FileEnd?

    package init() {}

    /// At the beginning where there is no such file.
    package init(reading path: String) throws {
        if TextFile.exists(path) { self = try EvidenceFile.read(path, as: "a cursor of `audit export`") }
        guard places.values.allSatisfy({ $0.sequence >= 0 }), file?.length ?? 0 >= 0 else {
            throw LocatedError(path, "contains a negative number")
        }
    }

    package subscript(source: AuditSource) -> Place? {
        get { places["\(source.node)/\(source.placement)"] }
        set { places["\(source.node)/\(source.placement)"] = newValue }
    }

    /// Whether the exporter has ever moved past records of the source that policies may have hidden.
    package func hasPassedHiddenRecords(of source: AuditSource) -> Bool { places[Self.hiddenKey(of: source)] != nil }

    /// Notes that the pages up to the place were partial. Nothing takes the note back, not even a new log.
    package mutating func noteHiddenRecords(of source: AuditSource, before place: Place) {
        places[Self.hiddenKey(of: source)] = place
    }

    /// The note stands among the places, because older exporters keep those and drop every field that they do not know.
    private static func hiddenKey(of source: AuditSource) -> String { "\(source.node)/\(source.placement)/hidden" }

    /// Replaces the file.
    // Inlined into an async function this crashes the optimizer (Swift 6.3).
    @inline(never)
    package func write(to path: String) throws {
        try PrivateFile.write(try Output.json(self) + "\n", to: path, replacing: true)
    }
}

/// Reads the JSON that the audit commands write.
package enum EvidenceFile {
    /// `kind` says in an error what the file should have been.
    package static func read<Content: Decodable>(_ path: String, as kind: String) throws -> Content {
        let text = try TextFile.read(path, limit: 16 << 20, droppingMark: true)
        guard let content = try? JSONDecoder().decode(Content.self, from: Data(text.utf8)) else {
            throw LocatedError(path, "is not \(kind)")
        }
        return content
    }
}
