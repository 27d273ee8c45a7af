package import Administration
package import ClientAPI
import KeyModel
package import NIOCore
import ProgramSupport

/// Rotates a key, waits a while for its partners, and says why a new version is not in use yet.
package struct KeyRotation {
    package var expectedGeneration: UInt64 = 0
    package var withoutPartners = false

    private let name: String
    /// How long partners are waited for.
    private let patience: Duration
    private var hasCaches = false

    package init(of name: String, patience: Duration) {
        self.name = name
        self.patience = patience
    }

    /// Returns the key as it was last seen. `timeLimit` gives the time for an algorithm's call, or nil for the usual.
    package mutating func run(by client: FailoverClient, timeLimit: (String) -> TimeAmount?) async throws
        -> Claviger_V1_Key
    {
        // The algorithm only sets the time limits, so a caller who may not read it rotates all the same.
        let described = try? await client.keyDetails(name, confirmed: false, timeout: .seconds(1))
        let algorithm = described?.key.algorithm ?? ""
        hasCaches = described?.hasCaching ?? false
        let rotated = try await client.rotateKey(
            name, expectedGeneration: expectedGeneration, withoutPartners: withoutPartners, algorithm: algorithm,
            timeout: timeLimit(algorithm)
        ).key
        return rotated.awaitsPartners ? await awaitPartners(of: rotated, by: client) : rotated
    }

    /// Says on standard error what still uses the former version, after `run` has returned the key of `row`.
    package func warn(about row: KeyRow, asking federation: some FederationConnector) async {
        if hasCaches { await warnOfCaches(of: row.name, asking: federation) }
        if let warning = row.sharedSecretWarning { Console.complain("warning: \(warning)") }
        guard let newest = row.versions.last, newest.state == KeyStatus.pending.text else { return }
        guard row.awaitsPartners == true else {
            return Console.complain(Self.remark(onVersionAwaitingHolder: newest.version))
        }
        let publications = try? await federation.use { try await $0.publications(in: row.name) }
        let diverged = publications?.first { $0.key == row.name && $0.state == "diverged" && $0.awaited != 0 }
        if let diverged {
            return Console.complain(
                "version \(newest.version) is pending, because the copy of the partner \(diverged.partner) has "
                    + "diverged, and takes no new version. It comes into use when that partner has subscribed "
                    + "anew, or its lease has ended: see `claviger doctor`, or repeat this command with "
                    + "--without-partners")
        }
        Console.complain(
            "version \(newest.version) is pending, because a partner has not confirmed it. It comes into use "
                + "automatically when the partner has it, or its lease has ended: see `claviger publication list "
                + "\(row.name)`, or repeat this command with --without-partners")
    }

    static func remark(onVersionAwaitingHolder version: UInt32) -> String {
        "version \(version) is pending, because a holder does not answer. It comes into use "
            + "automatically when every holder has received it, or is too stale to serve requests"
    }

    private func warnOfCaches(of name: String, asking federation: some FederationConnector) async {
        let answer = try? await federation.use { try await $0.keyDetails(name, confirmed: true) }
        guard let answer, let last = KeyCachingRow(answer.caching).sealing.last else { return }
        Console.complain("\(last.text): re-encrypt its data and retire it only after that time")
    }

    /// A partner with a link has the version after its next pull. Returns the key as it was last seen.
    private func awaitPartners(of rotated: Claviger_V1_Key, by client: FailoverClient) async -> Claviger_V1_Key {
        let end = ContinuousClock.now + patience
        var latest = rotated
        while latest.primaryVersion < rotated.versions.count, .now < end {
            try? await Task.sleep(for: .milliseconds(250))
            guard let seen = try? await client.describeKey(rotated.name, confirmed: true) else { break }
            latest = seen
        }
        return latest
    }
}
