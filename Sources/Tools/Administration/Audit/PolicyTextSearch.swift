package import AuditFormats
import Bytes
package import ClientAPI
import KeyCrypto

/// Finds the text of a policy in audit records, by its digest. A label alone is not believed.
package struct PolicyTextSearch: Sendable {
    private let digest: String
    private var assemblers: [String: AuditDetailAssembler] = [:]
    package private(set) var text: [UInt8]?

    package init(digest: String) { self.digest = digest }

    /// Takes the next record of a log.
    package mutating func add(_ entry: ExportedRecord) {
        guard text == nil, entry.record.action == AuditDetail.action else { return }
        let empty = AuditDetailAssembler(label: AuditDetail.labelOfPolicyText(digest: digest))
        guard let found = assemblers[entry.log, default: empty].add(entry.record),
            let hash = try? SHA256Digest.hash(found), Hexadecimal.encode(hash) == digest
        else { return }
        text = found
    }

    /// Reads logs until one has the text. Those that cannot be read are an error only if none has it.
    package mutating func read(_ sources: [AuditSource], by client: FailoverClient) async throws {
        var request = AuditSource.Request()
        request.conditions.action = AuditDetail.action
        var failures = SourceFailures()
        for source in sources where text == nil {
            try await failures.attempt(source) {
                try await source.read(request, by: client) { records in
                    for record in records { add(record) }
                    return text == nil
                }
            }
        }
        if text == nil { try failures.finish() }
    }
}
