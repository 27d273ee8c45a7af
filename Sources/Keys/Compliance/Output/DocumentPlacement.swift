import Sovereignty

/// Finds the placement that a report or a receipt is about, in any format.
package enum DocumentPlacement {
    /// The value of the fact `placement`, or of a receipt's `name`, up to its first slash. Facts stand before all
    /// tables, each on a line of its own, and text from users never begins a line. Nil if there is no such fact.
    package static func find(in document: String, purpose: ReportSignature.Purpose) -> String? {
        // A drill is about all placements of a region.
        guard purpose != .drill else { return nil }
        let fact = purpose == .receipt ? "name" : "placement"
        let beginnings = [
            "\(fact) ", "  \"\(fact)\": \"", "facts,\(fact),", "<tr><th scope=\"row\">\(Report.heading(fact))</th>",
        ]
        for line in document.utf8.lazy.split(separator: UInt8(ascii: "\n")) {
            guard let beginning = beginnings.first(where: { line.starts(with: $0.utf8) }) else { continue }
            var value = String(decoding: line.dropFirst(beginning.utf8.count), as: UTF8.self).drop { $0 == " " }
            if value.hasPrefix("<td") { value = value.drop { $0 != ">" }.dropFirst() }
            let name = String(value.prefix { $0.isLetter || $0.isNumber || $0 == "-" })
            return NameRules.isName(name) ? name : nil
        }
        return nil
    }
}
