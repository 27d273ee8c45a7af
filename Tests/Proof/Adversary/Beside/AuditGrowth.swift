import Audit

/// What callers without valid credentials have added to the attacked node's audit log.
package struct AuditGrowth: Sendable, Encodable {
    private static let page = 20_000

    package let records: Int
    /// All attacks come from one address, which gets a record at once and then one a minute.
    package let allowed: Int

    package init(records: Int, within time: Duration) {
        self.records = records
        allowed = 1 + Int(time / .seconds(60))
    }

    /// The promise that is broken, if one is.
    package var broken: String? {
        if records == 0 { return "failed authentications left no audit record" }
        return records > allowed ? "failed authentications left \(records) audit records; \(allowed) are allowed" : nil
    }

    /// Counts the records of failed authentications, and any other of the HTTP port that is not a signer's. Blocks.
    static func records(in directory: String, signers: Set<String>) throws -> Int {
        var count = 0
        var last: Int64 = 0
        while true {
            let entries = try AuditReader.entries(directory: directory, after: last, limit: page)
            count += entries.map(\.record).count { record in
                record.action == "authenticate" && record.door != "kmip"
                    || ["aws", "vault"].contains(record.door) && !signers.contains(record.principal)
            }
            guard entries.count == page else { return count }
            last = entries[page - 1].sequence
        }
    }
}
