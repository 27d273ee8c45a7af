import ClientAPI

/// A partner that was given a version, as the version's receipt shows it.
struct PartnerWipeRow: Encodable {
    let partner: String
    let trustDomain: String
    @Nullable var delivered: String?
    let assumed: Bool
    @Nullable var leaseEnds: String?
    @Nullable var unusableSince: String?
    let unusableByLease: Bool
    @Nullable var goneFromStoresSince: String?
    @Nullable var goneFromBackupsFrom: String?
    /// Nil where the dates are the partner's own word.
    @Nullable var attestedBy: String?

    init(_ line: Claviger_V1_Receipt.Partner) {
        partner = line.name
        trustDomain = line.trustDomain
        assumed = line.assumed
        unusableByLease = line.unusableByLease
        delivered = Timestamp.text(line.delivered)
        leaseEnds = Timestamp.text(line.leaseEnds)
        unusableSince = Timestamp.text(line.unusableSince)
        goneFromStoresSince = Timestamp.text(line.goneFromStoresSince)
        goneFromBackupsFrom = Timestamp.text(line.goneFromBackupsFrom)
        attestedBy = line.attestedBy.unlessEmpty
    }

    /// The lines of this partner in the text of a receipt.
    var text: String {
        let source = attestedBy.map { "attested by \($0)" } ?? "as declared by the partner"
        let waiting = leaseEnds.map { "open; its lease ends \($0)" } ?? "open"
        let unusable = unusableSince.map { "\($0), \(unusableByLease ? "when its lease had ended" : source)" }
        return """
            partner                           \(partner) (\(trustDomain))
            given the version                 \(assumed ? "assumed since " : "")\(delivered ?? "-")
            unusable there since              \(unusable ?? waiting)
            gone from its live stores since   \(goneFromStoresSince.map { "\($0), \(source)" } ?? "open")
            gone from its backups from        \(goneFromBackupsFrom.map { "\($0), \(source)" } ?? "open")
            """
    }
}
