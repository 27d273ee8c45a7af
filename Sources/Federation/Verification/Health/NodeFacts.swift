package import Files

/// What one node knows of itself at one moment. Times are milliseconds since 1970.
///
/// A node fills in all of it. For a node of an older version, the command line fills in what that node tells.
package struct NodeFacts: Sendable {
    /// Whether the federation counts the node as one of its own.
    package enum Standing: Equatable, Sendable {
        case member
        /// It has a replica of the directory, whose entry for this node is not up to date.
        case unregistered
        /// It has no replica at all.
        case notJoined
        /// Its peers have no node of this name.
        case unknown
        /// Its peers know it with another disk.
        case turnedAway
        /// The federation has gone on without its disk, for this reason.
        case fenced(String)
    }

    /// The node's replica of the directory or of a placement.
    package struct Replica: Sendable {
        package let group: UInt64
        /// Empty for the directory.
        package let placement: String
        /// Empty for none.
        package var leader = ""
        package var term: UInt64 = 0
        /// The term of the last entry in its log; zero if the node does not tell.
        package var lastTerm: UInt64 = 0
        package var applied: UInt64 = 0
        package var voters: [String] = []
        /// Counts the restores in its history. Nil if the node does not tell.
        package var generation: UInt64?
        /// Why it takes no part any more.
        package var stopped: String?
        /// Whether it has stopped with its log intact, so that a recovery can continue it.
        package var isFenced = false
        /// Whether it has stopped because its log contradicts that of its group. Nodes before 0.4 do not tell.
        package var hasDiverged = false
        /// Whether it leads, and its region commits without the other one.
        package var leadsAlone = false
        /// Milliseconds since a quorum confirmed it; nil for never.
        package var age: UInt64?
        /// The age in milliseconds up to which it serves; nil where no limit is known.
        package var maximumAge: UInt64?

        package init(group: UInt64, placement: String) {
            self.group = group
            self.placement = placement
        }

        var name: String { placement.isEmpty ? "directory" : placement }

        /// Whether it was confirmed too long ago to serve.
        package var isStale: Bool {
            guard let maximumAge else { return false }
            return age.map { $0 > maximumAge } ?? true
        }

        /// Whether it was confirmed so long ago that an alert fires, although it may still serve.
        var isCutOff: Bool { age ?? 0 > 30_000 }
    }

    /// What would become of an Encrypt in a placement.
    package enum Service: Equatable, Sendable {
        case serves
        /// The placement's rule keeps plaintext out of the node's region.
        case excluded
        case refuses(String)
    }

    /// How far an unfinished restore or recovery has come.
    package enum RestoreStage: Sendable { case loading, redoing, held, discarding }

    /// A placement that the node holds, or is to hold.
    package struct Placement: Sendable {
        package let name: String
        package var service: Service
        package var restore: RestoreStage?
        /// Nil while the replica's rows are not confirmed, since old rows would look late in everything.
        package var backups: BackupFacts?
        /// How many keys have a scheduled destruction that the record of a Kubernetes cluster holds back. Nil without
        /// records.
        package var heldDestructions: Int?
        /// How many schedules of secrets are overdue. Nil without schedules, and while the rows are not confirmed.
        package var overdueSchedules: Int?
        /// How many leases ended long ago and still have their database account. Nil without databases.
        package var overdueLeases: Int?
        /// Also those that were removed while keys still concern them. Empty while the rows are not confirmed.
        package var partners: [PartnerFacts] = []
        /// Nil while the rows are not confirmed.
        package var epochs: EpochFacts?
        /// The continuous checks of compliance that fail.
        package var departures: [Departure] = []
        /// The writes of keys and secrets that only a region alone has, and no backup.
        package var unsharedWrites: UInt64 = 0
        /// How many principals this node flags for unusual calls.
        package var flaggedPrincipals = 0

        package init(_ name: String, service: Service) {
            self.name = name
            self.service = service
        }
    }

    /// One way in which a placement is not as it was declared.
    package struct Departure: Sendable {
        /// The name in metrics and reports.
        let check: String
        let meaning: String
        let count: Int

        package init(check: String, meaning: String, count: Int) {
            self.check = check
            self.meaning = meaning
            self.count = count
        }
    }

    /// How far signed heads cover the audit log.
    package struct AuditHeads: Sendable {
        /// For how many milliseconds the oldest record without a head has waited.
        let wait: Int64
        /// Why the log does not continue its latest head.
        let fault: String?

        package init(wait: Int64, fault: String?) {
            self.wait = wait
            self.fault = fault
        }
    }

    /// The memory of the process, in bytes.
    package struct Memory: Sendable {
        let resident: UInt64
        /// The least of the machine's memory and the limits of its cgroups.
        let limit: UInt64

        package init(resident: UInt64, limit: UInt64) {
            self.resident = resident
            self.limit = limit
        }
    }

    /// A seal that can open the node's secrets.
    package struct Seal: Sendable {
        /// What came of asking the seal for the root key.
        package enum Proof: Sendable { case passed, failed, notTried }
        /// What is wrong with a seal that may well open the node.
        package enum Flaw: Sendable {
            /// The key service gives the root key to a caller who names another node, or none.
            case serviceIgnoresBinding
            /// The token gives the root key for another IV than the one that it was encrypted with.
            case tokenIgnoresBinding
            /// The test with a wrong binding got no answer.
            case bindingUntested
            /// TLS to the key service may end anywhere in the world.
            case globalEndpoint
        }

        let name: String
        let proof: Proof
        /// Whether it opens only when a person brings its key.
        let isEscrow: Bool
        /// The version of a key service's key that the root key is under; empty where there are no versions.
        package var keyVersion = ""
        /// Whether the last wrap under the service's present version has failed.
        package var isRewrapFailing = false
        package var flaws: [Flaw] = []

        package init(_ name: String, proof: Proof, isEscrow: Bool = false) {
            self.name = name
            self.proof = proof
            self.isEscrow = isEscrow
        }
    }

    /// Whether the audit log takes records.
    package enum AuditState: Sendable { case good, slow, failing }

    package let name: String
    package var standing = Standing.member
    package var isDraining = false
    /// Whether it is out of service for a drill.
    package var isIsolated = false
    package var replicas: [Replica] = []
    package var placements: [Placement] = []
    package var remnants: [RemnantFacts] = []
    /// Nil here and below is what an older node does not tell.
    package var seals: [Seal]?
    package var audit: AuditState?
    package var auditHeads: AuditHeads?
    /// One for each placement, and one for the records of no placement.
    package var exports: [ExportFacts]?
    package var host: HostState?
    /// How many files the process may have open. It raises its limit no further than it needs.
    package var usableDescriptors: UInt64?
    package var memory: Memory?
    package var certificateEnds: Int64?
    /// Whole days until the authority of the node's certificate ends.
    package var authorityDaysLeft: Int?
    /// How many requests to the signer have failed in a row.
    package var renewalFailures = 0
    /// Why the certificate cannot be used now.
    package var certificateProblem: String?
    /// The certificates, such as `HTTP certificate`, whose changed files the node has refused.
    package var refusedFiles: [String] = []
    /// The trusted authorities that name another trust domain.
    package var foreignAuthorities: [String] = []
    /// Nil for a node without KMIP ports.
    package var kmip: KMIPFacts?

    package init(_ name: String) { self.name = name }
}

extension NodeFacts.Standing {
    /// Whether the node is fenced and can come back with its disk. One that was removed cannot, nor can a disk from
    /// before the federation was set up anew. Nodes give these two reasons in words that never change, because
    /// a node of release 0.2 sends no other sign of them.
    package var mayReturnWithStores: Bool {
        guard case .fenced(let reason) = self else { return false }
        let words = reason.split(separator: " ")
        return !words.contains("removed") && words.last != "restored"
    }
}
