package import Administration
import Backup
import Bytes
package import ClientAPI
import Files
import FoundationEssentials
import Identity
package import KeyCrypto
package import NIOCore
package import ObjectStorage
import ProgramSupport
import SwiftProtobuf
import Topology

/// What a custodian does with their shares of one placement.
package struct CustodianJobs {
    /// What a custodian's key has opened.
    package struct Proof: Encodable {
        let fingerprint: String
        /// The epochs whose shares the key has opened.
        let opened: [UInt32]
        let askedPlacement: Bool
        package let problems: [String]

        package var text: String {
            let reach =
                askedPlacement ? "" : "; no node was asked whether a share is missing (see --ask-placement)"
            return "shares that the key opens: \(opened.count)\(reach)"
        }
    }

    private let placement: String
    private let shares: ObjectLocation
    private let federation: any FederationConnector

    package init(of placement: String, shares: ObjectLocation, in federation: any FederationConnector) {
        self.placement = placement
        self.shares = shares
        self.federation = federation
    }

    // MARK: Releasing

    /// Encrypts the shares that the key opens for one node, and writes them to a new file. Returns their epochs.
    package func release(
        with key: CustodianKey, secret: SharedSecret, to node: String, into path: String, timeout: TimeAmount
    ) async throws -> [UInt32] {
        let files = try await withShares { try await $0.files(of: key.fingerprint, openedBy: secret) }
        for file in files where file.share == nil {
            Console.complain("warning: \(file.complaint); the file is skipped")
        }
        guard files.contains(where: { $0.share != nil }) else { throw CommandFailure(noShareForKey) }
        let (chosen, target) = try await federation.use { client in
            let chosen = try releasable(files, to: node, in: try await client.describeFederation())
            let request = Claviger_V1_BackupSettingsRequest.with { $0.placement = placement }
            let answer: Claviger_V1_ReleaseKey = try await client.call(
                .getReleaseKey, request, node: node, placement: placement, timeout: timeout)
            return (chosen, Array(answer.publicKey))
        }
        let lines = try chosen.flatMap { try $0.released(by: secret, to: target).file() }
        try PrivateFile.write(String(decoding: lines, as: UTF8.self), to: path)
        return chosen.map(\.label.epoch.number).sorted()
    }

    /// The shares of this federation. Throws if the node is under a jurisdiction that one of them does not allow.
    private func releasable(_ files: [ShareFile], to node: String, in described: Claviger_V1_DescribeFederationResponse)
        throws -> [EpochShare]
    {
        let own = files.without(federationsOtherThan: try described.knownClusterID()).compactMap(\.share)
        guard !own.isEmpty else {
            throw CommandFailure(
                "\(shares): all shares for this key belong to a federation other than "
                    + "\(described.clusterID); check --shares, and the field 'cluster' in the topology file")
        }
        guard let region = described.nodes.first(where: { $0.name == node })?.region,
            let laws = described.regions.first(where: { $0.name == region })?.jurisdictions
        else { throw CommandFailure("there is no node '\(node)'") }
        if let share = own.first(where: { !laws.allSatisfy($0.label.jurisdictions.contains) }) {
            let allowed = share.label.jurisdictions.joined(separator: ", ")
            throw CommandFailure("node \(node) is in region \(region), outside \(allowed)")
        }
        return own
    }

    // MARK: Proving

    /// Opens the shares with the key. The placement can also tell whether it lists the key, and what is missing.
    package func prove(_ key: CustodianKey, askingPlacement: Bool) async throws -> Proof {
        let (files, problems) = try await withShares { location in
            try await askingPlacement ? proveWithPlacement(key, at: location) : proveAlone(key, at: location)
        }
        let opened = files.compactMap(\.share).filter { $0.recipient == key.fingerprint }
        return Proof(
            fingerprint: key.fingerprint, opened: opened.map(\.label.epoch.number).sorted(),
            askedPlacement: askingPlacement, problems: problems + (opened.isEmpty ? [noShareForKey] : []))
    }

    private func proveAlone(
        _ key: CustodianKey, at location: ShareLocation
    ) async throws -> (files: [ShareFile], problems: [String]) {
        let files = try await location.files(of: key.fingerprint, openedBy: key.secret)
        let damaged = files.filter { $0.share == nil && $0.checkValue != nil }
        return (files, damaged.map { "a share cannot be opened: \($0.complaint)" })
    }

    private func proveWithPlacement(
        _ key: CustodianKey, at location: ShareLocation
    ) async throws -> (files: [ShareFile], problems: [String]) {
        let principal = try principal()
        return try await federation.use { client in
            let shares = try await CustodianShares(of: principal, keys: [key], at: location, client: client)
            try await client.report(shares.finding, in: location.placement)
            var problems = shares.finding.problems(schedule: shares.schedule, files: shares.files)
            if let current = shares.currentFingerprint, current != key.fingerprint {
                problems.append("new shares of \(principal) are encrypted for another key, \(current)")
            }
            return (shares.files, problems)
        }
    }

    // MARK: Wiping

    /// Wipes the shares that are due, and confirms that to the placement. `ShareWiper` explains the options.
    package func wipe(formerKeys: [CustodianKey], alsoAbsent: Bool, alsoUnlisted: Bool, lost: [UInt32]) async throws
        -> ShareWiper.Outcome
    {
        let principal = try principal()
        return try await federation.use { client in
            try await withShares { location in
                let shares = try await CustodianShares(of: principal, keys: formerKeys, at: location, client: client)
                let wiper = ShareWiper(
                    shares: shares, location: location, ledger: client, alsoAbsent: alsoAbsent,
                    alsoUnlisted: alsoUnlisted, lost: lost)
                return try await wiper.run()
            }
        }
    }

    // MARK: Helpers

    private var noShareForKey: String {
        "\(shares): there is no share of placement \(placement) for this key; check --shares and --key"
    }

    /// The caller's SPIFFE ID.
    private func principal() throws -> String { try federation.identity().summary().identity?.uri ?? "" }

    /// Runs the body with the placement's shares, and ends the store's connections.
    private func withShares<Result>(_ body: (ShareLocation) async throws -> Result) async throws -> Result {
        let store = try shares.open(for: .shares)
        do {
            let result = try await body(ShareLocation(store: store, location: shares, placement: placement))
            await store.close()
            return result
        } catch {
            await store.close()
            throw error
        }
    }
}

extension FailoverClient {
    /// Attests for a custodian that their due shares are destroyed. Returns the epochs of those.
    package func attestWipes(ofCustodian custodian: String, in placement: String) async throws -> [UInt32] {
        let schedule = ShareSchedule(try await backupSettings(of: placement))
        let held = schedule.entries.filter { $0.heldBy.contains(custodian) }
        if held.isEmpty {
            Console.complain(
                "warning: \(custodian) holds no share: compare the name with `claviger backup status "
                    + "\(placement)`")
        }
        let due = held.filter { schedule.isDue($0) }
        for entry in due {
            _ = try await backupSettings(of: placement, .confirmShareWipe) {
                $0.checkValue = Data(Hexadecimal.decode(entry.checkValue) ?? [])
                $0.custodian = custodian
            }
        }
        return due.map(\.epoch)
    }
}
