import Backup
package import ClientAPI
import FoundationEssentials

/// What the nodes know of a placement's backups, as commands show it.
package struct BackupStatusRow: Encodable, Sendable {
    struct Destination: Encodable {
        let location: String
        let jurisdictions: [String]
        let signedBy: String
    }

    struct Shares: Encodable {
        let epoch: UInt32
        @Nullable var wipeAfter: String?
        let heldBy: [String]
        /// Whether the shares stay whatever their date, because the newest backup or a source needs them.
        let needed: Bool
        let reports: [Report]

        init(_ escrow: Claviger_V1_BackupSettings.Escrow, lastBackup: Int64) {
            epoch = escrow.epoch
            heldBy = escrow.heldBy
            reports = escrow.heldBy.map { custodian in
                let report = escrow.reports.first { $0.custodian == custodian }
                return Report(
                    custodian: custodian, state: report.map { $0.isMissing ? "missing" : "present" } ?? "unreported",
                    checked: report.flatMap { Timestamp.text($0.checked) })
            }
            // Nodes of version 0.2 do not say what is needed.
            needed = escrow.hasIsNeeded ? escrow.isNeeded : escrow.lastBackup >= lastBackup
            wipeAfter = Timestamp.text(escrow.wipeAfter)
        }
    }

    /// What a custodian has found since the share was last written.
    struct Report: Encodable {
        let custodian: String
        let state: String
        @Nullable var checked: String?
    }

    let required: UInt32
    let custodians: [[String: String]]
    let destinations: [Destination]
    @Nullable var lastBackup: String?
    @Nullable var interval: String?
    let shares: [Shares]

    package init(_ settings: Claviger_V1_BackupSettings) {
        required = settings.threshold
        custodians = settings.custodians.map {
            ["principal": $0.principal, "fingerprint": BackupCipher.name(of: Array($0.publicKey))]
        }
        destinations = settings.destinations.map {
            Destination(location: $0.location, jurisdictions: $0.jurisdictions, signedBy: $0.signedBy)
        }
        shares = settings.escrows.map { Shares($0, lastBackup: settings.lastBackup) }
        lastBackup = Timestamp.text(settings.lastBackup)
        interval = settings.intervalMs > 0 ? PeriodArgument(settings.intervalMs).description : nil
    }

    /// Every share of the newest backup, and older ones that were reported missing.
    private var reportRows: [[String]] {
        shares.flatMap { share in
            share.reports.filter { share.needed || $0.state == "missing" }
                .map { ["\(share.epoch)", $0.custodian, $0.state, $0.checked ?? "-"] }
        }
    }

    package var text: String {
        let tables: [([String], [[String]])] = [
            (["custodian", "fingerprint"], custodians.map { [$0["principal"] ?? "", $0["fingerprint"] ?? ""] }),
            (
                ["destination", "under", "signed by"],
                destinations.map { [$0.location, $0.jurisdictions.joined(separator: ","), $0.signedBy] }
            ),
            (
                ["epoch", "wipe after", "shares held by", "needed"],
                shares.map {
                    ["\($0.epoch)", $0.wipeAfter ?? "-", $0.heldBy.joined(separator: ","), $0.needed ? "yes" : "no"]
                }
            ),
            (["epoch", "custodian", "share", "checked"], reportRows),
        ]
        let head = """
            custodians   \(custodians.isEmpty ? "none" : "\(required) of \(custodians.count)")
            last backup  \(lastBackup ?? "none")\(interval.map { ", scheduled every \($0)" } ?? "")
            """
        return ([head] + tables.filter { !$0.1.isEmpty }.map { Output.table($0.0, $0.1) }).joined(separator: "\n\n")
    }
}
