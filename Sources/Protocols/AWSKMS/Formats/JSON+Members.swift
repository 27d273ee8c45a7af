import FoundationEssentials
import StrictJSON

/// The types of the API's answers.
extension JSON {
    static let empty = JSON.object([])

    static func blob(_ bytes: [UInt8]) -> JSON { .string(Data(bytes).base64EncodedString()) }

    /// Takes milliseconds since 1970, and writes seconds.
    static func date(_ milliseconds: Int64) -> JSON { .number(String(Double(milliseconds) / 1000)) }

    static func strings(_ texts: [String]) -> JSON { .array(texts.map(JSON.string)) }
}
