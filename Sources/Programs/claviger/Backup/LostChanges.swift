import ArgumentParser
import Files
import FoundationEssentials
import Glibc

/// A change that was acknowledged, and that a restore or a recovery does not bring back.
struct LostChange: Encodable {
    let index: UInt64
    let time: String
    let action: String
    let key: String
    let principal: String
    let effect: String

    /// For a person. `known` says whether any audit file was given.
    static func text(_ changes: [LostChange], areKnown: Bool) -> String {
        guard areKnown else { return "which writes those are, the audit log knows: give exports of it with --audit" }
        guard !changes.isEmpty else { return "the audit files have no such write" }
        let rows = changes.map { ["\($0.index)", $0.time, $0.action, $0.key, $0.principal, $0.effect] }
        return Output.table(["entry", "time", "action", "key", "principal", "effect"], rows)
            + "\ndo these again afterwards, first of all those that disable, revoke or destroy"
    }
}

/// Exports of audit logs, which outlive the nodes and so can say what is lost with them.
struct AuditFiles: ParsableArguments {
    private struct Line: Decodable {
        struct Change: Decodable { let group, term, index: UInt64 }
        let time, action, placement, tenant, keyName, principal, outcome, effect: String?
        let change: Change?
    }

    @Option(help: ArgumentHelp("JSON lines of `audit export`, repeated for more.", valueName: "file"))
    var audit: [String] = []

    /// The successful changes of a group behind an entry, each once. Rows of an earlier life of the group have lower
    /// terms.
    func changes(of group: UInt64, afterTerm term: UInt64, index: UInt64) throws -> [LostChange] {
        var found: [UInt64: LostChange] = [:]
        for path in audit {
            try Self.read(path) { line in
                guard let change = line.change, change.group == group, change.index > index,
                    line.action != "createBackup",
                    ["ok", "outcomeUnknown"].contains(line.outcome), change.term >= term || change.term == 0
                else { return }
                let plain = { (text: String?) in
                    String(
                        (text ?? "").unicodeScalars.map {
                            $0.value < 0x20 || (0x7f..<0xa0).contains($0.value) ? "?" : Character($0)
                        })
                }
                let name = [line.placement, line.tenant, line.keyName].map(plain)
                found[change.index] = LostChange(
                    index: change.index, time: plain(line.time), action: plain(line.action),
                    key: name.contains("") ? "" : name.joined(separator: "/"), principal: plain(line.principal),
                    effect: (line.outcome == "ok" ? "" : "MAY HAVE BEEN REFUSED ") + plain(line.effect))
            }
        }
        return found.values.sorted { $0.index < $1.index }
    }

    /// Line by line, since exports are large. An exporter that died may have left half a line at the end.
    private static func read(_ path: String, _ take: (Line) -> Void) throws {
        guard let file = fopen(path, "re") else {
            throw CommandFailure("\(path) cannot be opened: \(SystemError.phrase)")
        }
        var (buffer, capacity, number) = (UnsafeMutablePointer<CChar>?.none, 0, 0)
        defer {
            free(buffer)
            fclose(file)
        }
        let decoder = JSONDecoder()
        while case let count = getline(&buffer, &capacity, file), count >= 0, let buffer {
            number += 1
            let bytes = Data(bytes: buffer, count: count)
            if let line = try? decoder.decode(Line.self, from: bytes) {
                take(line)
            } else if bytes.last == 0x0a, !bytes.allSatisfy({ $0 <= 0x20 }) || bytes.contains(0) {
                throw CommandFailure(
                    "\(path): line \(number) is not a line of `claviger audit export` in JSON and UTF-8")
            }
        }
        guard ferror(file) == 0 else { throw CommandFailure("\(path) cannot be read: \(SystemError.phrase)") }
    }
}
