/// PEM files that somebody has concatenated.
package enum PEMBundle {
    /// Gives each part's first line back its start. A byte-order mark, or a missing line feed in the file before,
    /// would make a parser skip or refuse the part.
    package static func separatingParts(of bytes: [UInt8]) -> [UInt8] {
        bytes.replacing("\u{FEFF}-----BEGIN".utf8, with: "-----BEGIN".utf8)
            .replacing("----------BEGIN".utf8, with: "-----\n-----BEGIN".utf8)
    }
}
