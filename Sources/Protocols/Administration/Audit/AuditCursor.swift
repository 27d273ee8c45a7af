import Bytes
import ClientAPI
import Files
import FoundationEssentials

/// How far an exporter has delivered each log.
struct AuditCursor: Codable, Equatable {
    struct Place: Codable, Equatable {
        /// The log's identity: after a lost disk a node counts from 1 again.
        var log: String
        var sequence: Int64

        init(_ page: AuditSource.Page, sequence: Int64) {
            log = Hexadecimal.encode(page.log)
            self.sequence = sequence
        }
    }

    /// The file that took the records, and its length then.
    struct FileEnd: Codable, Equatable {
        var inode: UInt64
        var length: Int64
        /// SHA-256 of the last bytes before `length`, by which a copy of the file is known. Older cursors have none.
        var tail: String?
    }

    private var places: [String: Place] = [:]
    var file: FileEnd?

    init() {}

    /// At the beginning where there is no such file.
    init(reading path: String) throws {
        if TextFile.exists(path) { self = try EvidenceFile.read(path, as: "a cursor of `audit export`") }
        guard places.values.allSatisfy({ $0.sequence >= 0 }), file?.length ?? 0 >= 0 else {
            throw LocatedError(path, "contains a negative number")
        }
    }

    subscript(source: AuditSource) -> Place? {
        get { places["\(source.node)/\(source.placement)"] }
        set { places["\(source.node)/\(source.placement)"] = newValue }
    }

    // Inlined into an async function this crashes the optimizer (Swift 6.3).
    @inline(never)
    func write(to path: String) throws {
        try PrivateFile.write(try Output.json(self) + "\n", to: path, replacing: true)
    }
}

/// Reads the JSON that the audit commands write.
enum EvidenceFile {
    static func read<Content: Decodable>(_ path: String, as kind: String) throws -> Content {
        let text = try TextFile.read(path, limit: 16 << 20, droppingMark: true)
        guard let content = try? JSONDecoder().decode(Content.self, from: Data(text.utf8)) else {
            throw LocatedError(path, "is not \(kind)")
        }
        return content
    }
}
