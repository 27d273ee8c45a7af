import Administration
import ArgumentParser
import StrictJSON

/// The value of a secret, from arguments, files and standard input. No message quotes an argument that may be a value.
struct SecretInput: ParsableArguments {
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
        var members = try file.map(SecretFields.members(ofFile:)) ?? []
        for pair in try pairs() { members.append((pair.name, .string(try text(of: pair.value, for: pair.name)))) }
        for name in removed { members.append((name, .null)) }
        return try SecretFields.value(of: members)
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

    private func text(of value: String, for field: String) throws -> String {
        guard let path = Self.source(of: value) else {
            let isEscaped = value.utf8.starts(with: "\\@".utf8) || value == "\\-"
            return isEscaped ? String(decoding: value.utf8.dropFirst(), as: UTF8.self) : value
        }
        return try SecretFields.text(ofFile: path, for: field, asBase64: base64)
    }
}
