import Bytes
import Sovereignty
package import YAMLGuard

/// The public keys of a placement's holders, as the file that reports are verified with.
package struct HolderKeys: Hashable, Sendable {
    /// One node with one disk.
    package struct Entry: Hashable, Sendable {
        package let node: String
        package let publicKeys: [UInt8]

        package init(node: String, publicKeys: [UInt8]) {
            self.node = node
            self.publicKeys = publicKeys
        }
    }

    /// Of a file, in bytes.
    package static let largest = 4 << 20

    package let placement: String
    package let holders: [Entry]

    package init(placement: String, holders: [Entry]) {
        self.placement = placement
        self.holders = holders
    }

    package init(parsing text: String, source: String) throws(DocumentError) {
        func name(_ value: YAMLValue) throws(DocumentError) -> String {
            let text = try value.text()
            guard NameRules.isName(text) else { throw value.error("must have 1 to 63 characters of a-z, 0-9 and -") }
            return text
        }
        let fields = try YAMLValue(parsing: text, source: source).fields("placement", "holders")
        placement = try name(fields.required("placement"))
        holders = try fields.required("holders").items().map { item throws(DocumentError) in
            let holder = try item.fields("node", "publicKeys")
            let digits = try holder.required("publicKeys")
            guard let keys = Hexadecimal.decode(try digits.text()) else { throw digits.error("is not hexadecimal") }
            return Entry(node: try name(holder.required("node")), publicKeys: keys)
        }
    }

    /// JSON, with a holder on each line.
    package var text: String {
        let writer = ReportWriter(format: .json, limit: 0)
        let lines = holders.map {
            "  {\"node\": \"\(writer.escaped($0.node))\", \"publicKeys\": \"\(Hexadecimal.encode($0.publicKeys))\"}"
        }
        return
            "{\"placement\": \"\(writer.escaped(placement))\", \"holders\": [\n\(lines.joined(separator: ",\n"))\n]}\n"
    }
}
