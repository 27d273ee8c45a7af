import Files
import FoundationEssentials
import KeyModel
import ProgramSupport
package import StrictJSON

/// Makes the value of a secret, which is a JSON object. No message quotes what may be a value.
package enum SecretFields {
    /// A file may have white space that the stored value lacks.
    private static let fileBytes = 4 << 20

    /// The bytes to store. Throws if a name is repeated, or if they are too many.
    package static func value(of members: [(key: String, value: JSON)]) throws -> [UInt8] {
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

    /// The text of one field from a file, or from standard input for `-`. It is taken byte for byte, because its line
    /// ends and its marks can be part of a key.
    package static func text(ofFile path: String, for field: String, asBase64: Bool) throws -> String {
        guard path == "-" || TextFile.exists(path) else {
            throw CommandFailure("the field '\(field)' names a file that does not exist; write \\@ for a leading @")
        }
        let bytes = try Input.read(
            path == "-" ? nil : path, limit: SecretLimits.valueBytes, advice: ", the most that a secret holds")
        guard path != "-" || !bytes.isEmpty else {
            throw CommandFailure("standard input is empty; for an empty value, write \(field)=")
        }
        if asBase64 { return Data(bytes).base64EncodedString() }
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

    /// Reads a JSON object from a file, or from standard input for `-`.
    package static func members(ofFile path: String) throws -> [(key: String, value: JSON)] {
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
