/// The conditions of a filter as bytes, so that a row which fails them is never decoded. Values are equal only if their
/// bytes are. `AuditFilter.matches` still decides about the rows that pass.
package struct RowConditions: Sendable {
    /// A field must have one of the values.
    package struct Term: Sendable {
        package let field: AuditFilter.Field
        package let values: [[UInt8]]

        fileprivate func admits(_ found: UnsafeRawBufferPointer) -> Bool {
            values.contains { $0.count == found.count && $0.elementsEqual(found) }
        }
    }

    /// Those that usually leave the fewest records come first.
    package let terms: [Term]
    private let since: Int64
    private let until: Int64

    package init(_ filter: AuditFilter) {
        let singles: [(field: AuditFilter.Field, value: String)] = [
            (.traceID, ""), (.requestID, filter.requestID), (.key, filter.keyName), (.principal, filter.principal),
            (.tenant, filter.tenant), (.outcome, filter.outcome), (.action, filter.action),
        ]
        var terms: [Term] = []
        for (field, value) in singles {
            if !value.isEmpty { terms.append(Term(field: field, values: [Array(value.utf8)])) }
            let listed = filter.anyOf[field] ?? []
            if !listed.isEmpty { terms.append(Term(field: field, values: listed.map { Array($0.utf8) })) }
        }
        self.terms = terms
        since = filter.since
        until = filter.until
    }

    /// Whether every record passes.
    package var isEmpty: Bool { terms.isEmpty && since == 0 && until == 0 }

    /// Whether a record can pass whose time is between these two, in milliseconds since 1970.
    package func admitsTime(from earliest: Int64, through latest: Int64) -> Bool {
        (since == 0 || latest >= since) && (until == 0 || earliest < until)
    }

    /// Whether the record passes.
    package func admits(_ fields: SearchedFields) -> Bool {
        guard admitsTime(from: fields.time, through: fields.time) else { return false }
        return terms.allSatisfy { $0.admits(fields.value(of: $0.field)) }
    }
}
