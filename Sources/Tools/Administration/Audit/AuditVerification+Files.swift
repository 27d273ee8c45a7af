package import AuditFormats
import ProgramSupport

/// What `audit keys` prints.
package struct SavedKeys: Codable {
    private let keys: [HeadKey]

    package init(keys: [HeadKey]) { self.keys = keys }

    /// The keys in such a file.
    package static func read(_ path: String) throws -> [HeadKey] {
        (try EvidenceFile.read(path, as: "the output of `audit keys`") as SavedKeys).keys
    }
}

/// What `audit heads` prints.
package struct SavedHeads: Codable {
    private let heads: [SignedHead]

    package init(heads: [SignedHead]) { self.heads = heads }

    /// The heads in such a file.
    package static func read(_ path: String) throws -> [SignedHead] {
        (try EvidenceFile.read(path, as: "the output of `audit heads`") as SavedHeads).heads
    }
}

extension AuditVerification {
    /// Verifies an export in JSON lines. A node or a placement limits the lines that are examined.
    package static func verdicts(
        onExport file: String, node: String?, placement: String?, heads: [SignedHead], keys: [HeadKey]
    ) throws -> [HeadVerdict] {
        var verifier = try HeadVerifier(heads: heads, keys: keys, node: node, placement: placement)
        try verifier.read(export: file)
        if verifier.leftOut > 0 {
            Console.complain("claviger: lines of other nodes or placements, not examined: \(verifier.leftOut)")
        }
        return verifier.verdicts()
    }

    /// Verifies the audit files of a node. Throws if they are those of another node than the one named.
    package static func verdicts(onDirectory files: String, node: String?, heads: [SignedHead], keys: [HeadKey]) throws
        -> [HeadVerdict]
    {
        let directory = try LogDirectory(files)
        guard node == nil || node == directory.node else {
            throw CommandFailure("\(files) contains the log of node \(PrintableText.escaped(directory.node))")
        }
        var verifier = try HeadVerifier(heads: heads, keys: keys, node: directory.node, isWholeLog: true)
        try verifier.read(directory)
        return verifier.verdicts()
    }
}
