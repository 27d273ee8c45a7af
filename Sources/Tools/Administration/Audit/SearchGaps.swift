import AuditFormats
import ClientAPI

/// Says which records a search cannot have seen, because its result would otherwise pass for a clean log.
enum SearchGaps {
    /// Notes what the node that has answered lacks. Each note is given once, however many pages there are.
    static func note(in page: AuditSource.Page, for request: AuditSource.Request) {
        let node = "node \(PrintableText.escaped(page.node))"
        // A search from the end that stops early does not miss the beginning.
        let reachesBeginning = !request.newestFirst || !page.truncated
        if page.first > 1, reachesBeginning, page.firstTime == 0 || request.conditions.since < page.firstTime {
            let beginning = Timestamp.text(page.firstTime) ?? "number \(page.first)"
            Invocation.notify(
                "\(node) has no records before \(beginning); older ones were pruned or moved away", once: true)
        }
        for range in page.missing {
            Invocation.notify(
                "\(node) lacks records \(range.first) to \(range.last); an audit file was removed or cut short",
                once: true)
        }
        if !request.conditions.traceIds.isEmpty, !page.recordsTraces {
            Invocation.notify(
                "records have no traces below feature level 5; see `claviger federation upgrade`", once: true)
        }
    }

    /// Names the former holders, whose records no request can read.
    static func noteFormerHolders(of placement: Claviger_V1_Placement) {
        let former = Set(placement.wiping + placement.wiped + placement.abandoned).subtracting(placement.auditedHolders)
        guard !former.isEmpty else { return }
        let text =
            "the records of former holders of placement \(placement.name) are not searched: "
            + former.sorted().joined(separator: ", ")
        Invocation.notify(PrintableText.escaped(text), once: true)
    }
}
