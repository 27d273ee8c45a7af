import Files
import ProgramSupport
import Topology

/// The checks of principals' names that need no node.
package enum PrincipalNames {
    /// Warns unless the text is a SPIFFE ID with a path, and returns whether it is one.
    @discardableResult
    package static func warnUnlessCaller(_ principal: String) -> Bool {
        do throws(LocatedError) {
            let name = try SPIFFEID(principal)
            guard name.segments.isEmpty else { return true }
            Console.complain(
                "warning: \(principal) has no path, so it names a trust domain and no caller. To shut out all callers "
                    + "of a partner, run `claviger partner remove`")
        } catch {
            Console.complain("warning: no caller's certificate can have this name: \(error.problem)")
        }
        return false
    }

    /// Warns of patterns that seem to cover a whole trust domain.
    static func warnOfWildcardsForDomains(in text: String) {
        for name in Set(names(in: text)).sorted() where name.drop(while: { $0 != "/" }) == "/*" {
            Console.complain(
                "warning: a * matches one segment, so spiffe://\(name) does not match spiffe://\(name.dropLast())"
                    + "workload/NAME: write a pattern for each length of path")
        }
    }

    /// What follows each `spiffe://` in a document, outside of its comments.
    package static func names(in text: String) -> [String] {
        let scheme = "spiffe://"
        let lines = text.split(whereSeparator: \.isNewline).map { $0.prefix { $0 != "#" } }
        let words = lines.flatMap { $0.split { $0.isWhitespace || "\"',[]".contains($0) } }
        return words.filter { $0.hasPrefix(scheme) }.map { String($0.dropFirst(scheme.count)) }
    }
}
