package import Administration
import Backup
import ClientAPI
import Files
import FoundationEssentials
import ProgramSupport
package import Verification

/// Restores a backup into a temporary copy on a holder, and measures its age and the time that this takes.
package struct RestoreRehearsal {
    private let inputs: RestoreInputs
    private let shares: ShareCheck
    /// Whether the operator has named the location of the shares. They are then counted even if some were released.
    private let areSharesLocated: Bool
    private let metricsPath: String?

    package init(_ inputs: RestoreInputs, shares: ShareCheck, areSharesLocated: Bool, metricsPath: String?) {
        self.inputs = inputs
        self.shares = shares
        self.areSharesLocated = areSharesLocated
        self.metricsPath = metricsPath
    }

    /// Writes the metrics whether the drill succeeds or throws. It also returns what is known of the shares, in words.
    package func run(in federation: some FederationConnector) async throws -> (outcome: RestoreOutcome, shares: String)
    {
        let started = Date().timeIntervalSince1970
        let result: (outcome: RestoreOutcome, shares: String)
        do {
            result = try await federation.use { client in
                try await inputs.withArchive { try await rehearse(from: $0, by: client, started: started) }
            }
        } catch {
            // The drill's own error matters more than a file that cannot be written.
            try? export(nil, started: started)
            throw error
        }
        try export(result.outcome, started: started)
        return result
    }

    private func rehearse(
        from archive: BackupArchive, by client: FailoverClient, started: Double
    ) async throws -> (outcome: RestoreOutcome, shares: String) {
        let began = ContinuousClock.now
        let owner = BackupOwner(try await client.describeFederation())
        let (manifest, file, _) = try await archive.choose(inputs.selection, for: owner)
        let versions = try await RestoreTransfer(client, archive, timeout: inputs.timeout)
            .restore(file, shares: EpochShare.read(released: inputs.sharePaths), node: inputs.node, isRehearsal: true)
        let seconds = ((ContinuousClock.now - began) / .milliseconds(1)).rounded() / 1000
        if manifest.time > BackupArchive.now + BackupCatalog.clockTolerance {
            Console.complain("warning: backup \(manifest.id) is dated in the future, so its age (RPO) is not known")
        }
        await archive.tryToCompare(try await archive.latestCatalog().made(by: owner), with: client)
        let areSharesTried = !inputs.sharePaths.isEmpty
        let countsShares = !areSharesTried || areSharesLocated
        let counted = countsShares ? try await shares.run(for: manifest) : nil
        let outcome = RestoreOutcome(
            backup: manifest.id, keys: manifest.keys, versions: versions, recoverySeconds: seconds,
            dataLossSeconds: max(0, (started * 1000).rounded() - Double(manifest.time)) / 1000,
            sharesChecked: areSharesTried || counted?.found != nil)
        return (outcome, counted?.text ?? "the released shares open the backup")
    }

    private func export(_ outcome: RestoreOutcome?, started: Double) throws {
        guard let metricsPath else { return }
        let text = DrillMetrics.text(restoreOf: inputs.placement, started: started, outcome)
        try PrivateFile.write(text, to: metricsPath, mode: 0o644, replacing: true)
    }
}
