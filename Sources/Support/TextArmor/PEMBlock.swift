import FoundationEssentials

/// One part of a text in PEM, from its BEGIN line to its END line.
package struct PEMBlock: Hashable, Sendable {
    /// The words after BEGIN, such as `CERTIFICATE`.
    package let label: String
    /// Nil where the body is no base64, or its END line is missing.
    package let bytes: [UInt8]?
    /// Whether it has the header of OpenSSL's traditional encryption.
    package let isEncrypted: Bool

    /// Writes a part in the strict form of RFC 7468: lines of 64 digits, each with a line feed.
    package static func text(label: String, bytes: [UInt8]) -> String {
        let digits = Data(bytes).base64EncodedString(options: [.lineLength64Characters, .endLineWithLineFeed])
        let body = digits.split(separator: "\n").joined(separator: "\n")
        return "-----BEGIN \(label)-----\n\(body)\n-----END \(label)-----\n"
    }
}
