/// The header by which a caller says which incarnation of the server it knows, so that an earlier one can refuse.
package struct ServerIncarnation: Hashable, Sendable {
    package static let header = "claviger-incarnation"

    /// Numbers are comparable only within one lineage.
    package let lineage: UInt64
    package let number: UInt32

    package init(lineage: UInt64, number: UInt32) {
        self.lineage = lineage
        self.number = number
    }

    /// Reads `LINEAGE.NUMBER`; nil for anything else.
    init?(_ text: String) {
        guard let dot = text.firstIndex(of: "."), let lineage = UInt64(text[..<dot]),
            let number = UInt32(text[dot...].dropFirst())
        else { return nil }
        self.init(lineage: lineage, number: number)
    }

    var text: String { "\(lineage).\(number)" }
}
