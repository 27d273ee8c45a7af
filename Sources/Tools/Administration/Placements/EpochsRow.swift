package import ClientAPI
import KeyModel

/// A disk that had epoch keys, and whether they are wiped.
package struct WipeRow: Encodable, Sendable {
    let node: String
    let incarnation: UInt32
    let region: String
    @Nullable var confirmed: String?
    @Nullable var attestedBy: String?

    package init(_ wipe: Claviger_V1_WipeConfirmation) {
        node = wipe.node
        incarnation = wipe.incarnation
        region = wipe.region
        confirmed = Timestamp.text(wipe.confirmed)
        attestedBy = wipe.attestedBy.unlessEmpty
    }

    /// A node's remnants count as one disk, under a number that no incarnation has.
    package static func text(ofIncarnation number: UInt32) -> String {
        number == MergeSource.remnantIncarnation ? "remnants" : "\(number)"
    }

    /// Nil unless `text` can have made it.
    package static func incarnation(_ text: String) -> UInt32? {
        text == "remnants" ? UInt32(MergeSource.remnantIncarnation) : UInt32(text)
    }

    /// Says in words whether a wipe is confirmed, or only attested by somebody.
    package static func state(_ confirmed: String?, attestedBy: String?) -> String {
        confirmed.map { "\(attestedBy.map { "attested by \($0)" } ?? "confirmed") \($0)" } ?? "not confirmed"
    }

    package static func table(_ title: String, _ rows: [WipeRow]) -> String {
        let cells = rows.map {
            [$0.node, text(ofIncarnation: $0.incarnation), $0.region, state($0.confirmed, attestedBy: $0.attestedBy)]
        }
        return Output.table([title, "incarnation", "region", "wipe"], cells)
    }
}

/// The epoch keys of a placement and their turnover, as commands show them.
package struct EpochsRow: Encodable, Sendable {
    struct Epoch: Encodable {
        let epoch: UInt32
        let phase: String
        @Nullable var activated: String?
        let tenantKeys: UInt64
        let waitsFor: [String]
    }

    let complete: Bool
    let epochPeriod: String
    let backupRetention: String
    /// Nil from a node of 0.2, which has no minimum.
    @Nullable var auditRetention: String?
    let epochs: [Epoch]
    let formerHolders: [WipeRow]

    package init(_ status: Claviger_V1_Epochs) {
        complete = status.complete
        epochPeriod = PeriodArgument(status.epochPeriodMs).description
        backupRetention = PeriodArgument(status.backupRetentionMs).description
        epochs = status.epochs.map {
            Epoch(
                epoch: $0.number, phase: $0.phase, activated: Timestamp.text($0.activated), tenantKeys: $0.tenantKeys,
                waitsFor: $0.waitsFor)
        }
        formerHolders = status.formerHolders.map(WipeRow.init)
        auditRetention = status.hasAuditRetentionMs ? PeriodArgument(status.auditRetentionMs).description : nil
    }

    private static let columns: [Column<Epoch>] = [
        Column("epoch") { "\($0.epoch)" }, Column("phase") { $0.phase }, Column("activated") { $0.activated ?? "-" },
        Column("tenant keys") { "\($0.tenantKeys)" },
        Column("waits for") { $0.waitsFor.joined(separator: ",").unlessEmpty ?? "-" },
    ]

    package var text: String {
        """
        turnover          \(complete ? "complete" : "under way")
        epoch period      \(epochPeriod)
        backup retention  \(backupRetention)
        audit retention   \(auditRetention ?? "-")

        \(Output.table(Self.columns, of: epochs))
        """ + (formerHolders.isEmpty ? "" : "\n\n" + WipeRow.table("former holder", formerHolders))
    }
}
