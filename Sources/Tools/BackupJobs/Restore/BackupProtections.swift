import AuditFormats
import ClientAPI
import KeyModel

/// The approvers and the minimum audit retention in a backup. A restore puts them into force, however old they are.
package struct BackupProtections: Encodable, Sendable {
    let approvers: [String]
    let requiredApprovals: UInt32
    /// Zero if there is no minimum.
    let auditRetentionMs: Int64

    init(_ message: Claviger_V1_RestoredProtections) {
        approvers = message.approvers
        requiredApprovals = message.requiredApprovals
        auditRetentionMs = message.auditRetentionMs
    }

    package var text: String {
        let names = approvers.map { PrintableText.escaped($0) }.joined(separator: ", ")
        let approval = approvers.isEmpty ? "NO APPROVERS" : "approvers (\(requiredApprovals) required): \(names)"
        let retention = auditRetentionMs == 0 ? "none" : AuditRetention.text(auditRetentionMs)
        return "the backup has \(approval)\nits minimum audit retention: \(retention)"
    }
}
