import Bytes
package import ClientAPI
import FoundationEssentials

/// What a custodian tells a placement about their shares.
package protocol ShareLedger {
    /// Confirms that the caller's share of the epoch key with this check value is gone.
    func confirmWipe(of checkValue: String, in placement: String) async throws
    /// Reports which shares are there, so that the doctor and the alerts know.
    func report(_ finding: ShareFinding, in placement: String) async throws
}

extension FailoverClient: ShareLedger {
    package func confirmWipe(of checkValue: String, in placement: String) async throws {
        _ = try await backupSettings(of: placement, .confirmShareWipe) {
            $0.checkValue = Data(Hexadecimal.decode(checkValue) ?? [])
        }
    }

    package func report(_ finding: ShareFinding, in placement: String) async throws {
        let bytes = { (values: [String]) in values.suffix(500).compactMap { Hexadecimal.decode($0) } }
        do throws(ClientError) {
            _ = try await reportShares(of: placement, present: bytes(finding.present), missing: bytes(finding.missing))
        } catch {
            // Older nodes take no reports, and neither does a placement that is closed for a restore.
            guard error.code == .unsupported || error.code == .stale else { throw error }
        }
    }
}
