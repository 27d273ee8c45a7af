import Compliance
import KeyModel
import Testing

@Suite("docs/reference/restores.md")
struct RestoreReferenceTests {
    /// One line of the table of kinds.
    private struct Row {
        let kind: String
        let whole: String
        let redo: String
        let tenant: String
        let key: String
        let merge: String
    }

    private static let header = "| Kind | What it is | Whole | `--redo` | `--tenant` | `--key` | Merge |"

    /// The lines whose first cell is code. The others are about parts of a kind, such as the versions of a key.
    private static func rows() throws -> [Row] {
        let text = try ReferencePage.file("docs/reference/restores.md")
        let lines: [String] = text.split(separator: "\n", omittingEmptySubsequences: false).map { String($0) }
        let start = try #require(lines.firstIndex(of: header))
        var rows: [Row] = []
        for line in lines[start...] {
            if line.isEmpty { break }
            guard line.hasPrefix("| `") else { continue }
            let cells: [String] = line.split(separator: "|").map { String($0.dropFirst().dropLast()) }
            try #require(cells.count == 7, "\(line)")
            let kind = String(cells[0].dropFirst().dropLast())
            let row = Row(kind: kind, whole: cells[2], redo: cells[3], tenant: cells[4], key: cells[5], merge: cells[6])
            rows.append(row)
        }
        return rows
    }

    private static func fits(redo: String, role: ResourceRole) -> Bool {
        switch role {
        case .bearer, .label: return redo == "deletes"
        case .permission: return redo == "deletes, warns"
        // No command deletes some of these kinds.
        case .restriction: return redo == "deletes, warns" || redo == "warns"
        case .revocation: return redo == "revokes"
        case .bookkeeping: return redo == "no"
        // The destruction of a secret is a step of its own.
        case .data: return !redo.hasPrefix("deletes")
        }
    }

    @Test("The table has one line for each kind that a placement stores") func kinds() throws {
        let listed: [String] = try Self.rows().map { $0.kind }
        let stored: [String] = StoredKind.allCases.map { $0.rawValue }
        #expect(listed.sorted() == stored.sorted())
    }

    @Test("The line of each resource says what its kind declares") func resources() throws {
        let rows = try Self.rows()
        for kind in ResourceCatalog.shipped.kinds {
            let found = rows.first { $0.kind == kind.name }
            let row = try #require(found, "\(kind.name) has no line")
            let role = try #require(ResourceRole.byKind[kind.name], "\(kind.name) has no role")
            let isBackedUp = kind.has(.backedUp)
            let whole = isBackedUp ? "returns" : "lost"
            let tenant = kind.has(.restoredWithTenant) ? "added" : "no"
            // A source has only what a backup has, and a merge does not list the rows that lead to others.
            let unmerged: [String] = isBackedUp ? ["listed", "no"] : ["no"]
            let merges: [String] = kind.isMerged ? ["added"] : unmerged
            let fitsRole = Self.fits(redo: row.redo, role: role)
            #expect(row.whole == whole, "\(kind.name)")
            #expect(fitsRole, "\(kind.name): \(row.redo)")
            #expect(row.tenant == tenant, "\(kind.name)")
            #expect(row.key == "no", "\(kind.name)")
            #expect(merges.contains(row.merge), "\(kind.name)")
        }
    }
}
