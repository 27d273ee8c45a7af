import Administration
package import Backup
package import ClientAPI
import FoundationEssentials

/// What a placement says of one custodian's shares, and what the location has of them.
package struct CustodianShares {
    /// The SPIFFE ID.
    let custodian: String
    /// The fingerprint of the key that the placement has for the custodian. Nil for a former custodian.
    package let currentFingerprint: String?
    /// The keys whose folders were read.
    let fingerprints: [String]
    /// Without the shares of other federations.
    package let files: [ShareFile]
    package let schedule: ShareSchedule
    /// Whether the federation is a copy. The shares that it does not list are then the original's.
    package var isOfCopy = false

    package var finding: ShareFinding { ShareFinding(for: custodian, schedule: schedule, files: files) }

    package init(
        of custodian: String, currentFingerprint: String?, fingerprints: [String], files: [ShareFile],
        schedule: ShareSchedule
    ) {
        self.custodian = custodian
        self.currentFingerprint = currentFingerprint
        self.fingerprints = fingerprints
        self.files = files
        self.schedule = schedule
    }

    /// Reads the folders of the given keys, of the caller's present key, and of former keys that can be found.
    package init(of custodian: String, keys: [CustodianKey], at location: ShareLocation, client: FailoverClient)
        async throws
    {
        // The placement is asked first: the shares of each backup that it calls whole are then at the location.
        let settings = try await client.backupSettings(of: location.placement)
        let federation = try await client.describeFederation()
        let cluster = try federation.knownClusterID()
        var owners: [String: String] = [:]
        for member in settings.custodians { owners[BackupCipher.name(of: Array(member.publicKey))] = member.principal }
        let current = owners.first { $0.value == custodian }?.key
        guard settings.escrows.contains(where: { $0.heldBy.contains(custodian) }) else {
            let advice = current == nil ? "use the custodian's --identity" : "create a backup first"
            throw CommandFailure("\(custodian) has no share of placement \(location.placement): \(advice)")
        }
        var own = Set(keys.map(\.fingerprint))
        if let current { own.insert(current) }
        own.formUnion(
            try await location.formerFingerprints(of: custodian, cluster: cluster, besides: own.union(owners.keys)))
        guard !own.isEmpty else {
            throw CommandFailure(
                "\(custodian) is no longer a custodian, and none of their shares was found; check --shares, or specify "
                    + "their public key with --key")
        }
        var files: [ShareFile] = []
        for fingerprint in own.sorted() {
            let secret = keys.first { $0.fingerprint == fingerprint }?.secret
            let found = try await location.files(of: fingerprint, openedBy: secret)
            let hasOwnShare = found.contains { $0.share?.label.custodian == custodian }
            if let owner = owners[fingerprint], owner != custodian, !hasOwnShare {
                throw CommandFailure("--key is the key of \(owner), but --identity is the identity of \(custodian)")
            }
            files += found
        }
        files = files.without(federationsOtherThan: cluster)
        self.init(
            of: custodian, currentFingerprint: current, fingerprints: own.sorted(), files: files,
            schedule: ShareSchedule(settings, files: files))
        isOfCopy = federation.copyMark != 0
    }
}

extension Claviger_V1_DescribeFederationResponse {
    /// The federation's id, as shares have it.
    package func knownClusterID() throws -> String {
        guard !clusterID.isEmpty else { throw CommandFailure("the federation has no ID yet; retry shortly") }
        return clusterID
    }
}
