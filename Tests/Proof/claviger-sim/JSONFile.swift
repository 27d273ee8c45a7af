import ArgumentParser
import Foundation

/// A file that a command writes for programs.
struct JSONFile {
    let path: String

    /// Empties the file before the work begins. A wrong path then costs no time, and no earlier result can be taken
    /// for that of a command that has died.
    static func emptied(at path: String?) throws -> JSONFile? {
        guard let path else { return nil }
        let file = JSONFile(path: path)
        try file.put(Data())
        return file
    }

    func write(_ value: some Encodable) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        try put(encoder.encode(value) + Data("\n".utf8))
    }

    private func put(_ content: Data) throws {
        do {
            try content.write(to: URL(fileURLWithPath: path))
        } catch {
            throw ValidationError("cannot write \(path): \(error.localizedDescription)")
        }
    }
}
