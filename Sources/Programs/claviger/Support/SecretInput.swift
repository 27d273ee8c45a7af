import Administration
import ArgumentParser
import Files
import FoundationEssentials
import KeyModel
import ProgramSupport
import StrictJSON

/// The value of a secret, from arguments, files and standard input. No message quotes an argument that may be a value.
struct SecretInput: ParsableArguments {
    /// A file may have white space that the stored value lacks.
    private static let fileBytes = 4 << 20

    @Argument(
        help: ArgumentHelp(
            "A field. FIELD=@FILE takes its text from a file, and FIELD=- from standard input. Write \\@ and \\- for "
                + "values that only look so.", valueName: "field=value"))
    var fields: [String] = []

    @Option(help: ArgumentHelp("A file with the fields as a JSON object, or - for standard input.", valueName: "file"))
    var file: String?

    @Flag(help: "Encodes the files of FIELD=@FILE and FIELD=- as base64, so that they can have any bytes.")
    var base64 = false

    var isEmpty: Bool { fields.isEmpty && file == nil }

    func validate() throws {
        let pairs = try pairs()
        let readersOfInput = pairs.count { $0.value == "-" } + (file == "-" ? 1 : 0)
        guard readersOfInput <= 1 else { throw ValidationError("only one value can come from standard input") }
        guard !base64 || pairs.contains(where: { Self.source(of: $0.value) != nil }) else {
            throw ValidationError("--base64 applies to FIELD=@FILE and FIELD=-, and there is none")
        }
    }

    /// The fields of `--file`, then those of the arguments, then `null` for each name in `removed`.
    func value(removing removed: [String] = []) throws -> [UInt8] {
        var members = try file.map(Self.members(ofFile:)) ?? []
        for pair in try pairs() { members.append((pair.name, .string(try text(of: pair.value, for: pair.name)))) }
        for name in removed { members.append((name, .null)) }
        var names: Set<[UInt8]> = []
        for member in members where !names.insert(Array(member.key.utf8)).inserted {
            throw CommandFailure("the field '\(member.key)' is specified twice")
        }
        let bytes = JSON.object(members).bytes
        guard bytes.count <= SecretLimits.valueBytes else {
            throw CommandFailure(
                "the value has \(bytes.count) bytes as JSON, and the limit is \(SecretLimits.valueBytes): split it "
                    + "into several secrets")
        }
        return bytes
    }

    private func pairs() throws -> [(name: String, value: String)] {
        try fields.enumerated().map { place, argument in
            let parts = argument.utf8.split(
                separator: UInt8(ascii: "="), maxSplits: 1, omittingEmptySubsequences: false)
            guard parts.count == 2, !parts[0].isEmpty else {
                throw ValidationError(
                    "field \(place + 1) is not written as FIELD=VALUE; for a file with a JSON object, use --file")
            }
            // The runtime puts this character in place of bytes that are not UTF-8.
            guard !argument.unicodeScalars.contains("\u{FFFD}") else {
                throw ValidationError("field \(place + 1) is not UTF-8 text; use FIELD=@FILE with --base64")
            }
            return (String(decoding: parts[0], as: UTF8.self), String(decoding: parts[1], as: UTF8.self))
        }
    }

    /// The file that a value names, where `-` is standard input. Nil for a value that stands for itself.
    private static func source(of value: String) -> String? {
        if value == "-" { return value }
        return value.utf8.first == UInt8(ascii: "@") ? String(decoding: value.utf8.dropFirst(), as: UTF8.self) : nil
    }

    /// A file is taken byte for byte, because its line ends and its marks can be part of a key.
    private func text(of value: String, for field: String) throws -> String {
        guard let path = Self.source(of: value) else {
            let isEscaped = value.utf8.starts(with: "\\@".utf8) || value == "\\-"
            return isEscaped ? String(decoding: value.utf8.dropFirst(), as: UTF8.self) : value
        }
        guard path == "-" || TextFile.exists(path) else {
            throw CommandFailure("the field '\(field)' names a file that does not exist; write \\@ for a leading @")
        }
        let bytes = try Input.read(
            path == "-" ? nil : path, limit: SecretLimits.valueBytes, advice: ", the most that a secret holds")
        guard path != "-" || !bytes.isEmpty else {
            throw CommandFailure("standard input is empty; for an empty value, write \(field)=")
        }
        if base64 { return Data(bytes).base64EncodedString() }
        guard let text = String(validating: bytes, as: UTF8.self), !bytes.contains(0) else {
            throw CommandFailure(
                "the input for the field '\(field)' is not UTF-8 text; add --base64 to store any bytes")
        }
        if bytes.firstIndex(of: UInt8(ascii: "\n")) == bytes.count - 1 {
            Console.complain("note: the field '\(field)' ends with a line break, which is stored with it")
        }
        if bytes.starts(with: [0xEF, 0xBB, 0xBF]) {
            Console.complain("note: the field '\(field)' begins with a byte-order mark, which is stored with it")
        }
        return text
    }

    private static func members(ofFile path: String) throws -> [(key: String, value: JSON)] {
        let source = path == "-" ? "standard input" : path
        let bytes = try Input.read(path == "-" ? nil : path, limit: fileBytes, advice: "; a secret holds 1 MiB")
        let text = Array(try TextFile.decode(bytes, source: source, droppingMark: true).utf8)
        let example = #"a secret is a JSON object, such as {"password": "..."}"#
        guard !text.isEmpty else { throw CommandFailure("\(source) is empty; \(example)") }
        let json: JSON
        do {
            json = try JSON(parsing: text)
        } catch {
            let line = text.prefix(error.offset).count { $0 == UInt8(ascii: "\n") } + 1
            throw CommandFailure(
                "\(source): line \(line): \(error.problem); \(example). To store the file as one field, use FIELD=@FILE"
            )
        }
        guard case .object(let members) = json else { throw CommandFailure("\(source) has no object; \(example)") }
        return members
    }
}
