import Sovereignty

/// The rows of a placement group, as apply reads and writes them. Reads see what was written before them.
///
/// Nothing throws: a store that cannot read remembers its failure, and whoever drives it stops the group. Reads are
/// `mutating` for that reason.
package protocol KeyTable: AccessTable, FinalKeyRows, HistoryTable, LabelRows, ResourceRows {
    /// The latest time of a command, in milliseconds since 1970; zero at first.
    mutating func clock() -> Int64
    mutating func setClock(_ now: Int64)
    /// Zero at first.
    mutating func featureLevel() -> UInt32
    mutating func setFeatureLevel(_ level: UInt32)
    mutating func placement() -> PlacementRecord?
    mutating func setPlacement(_ record: PlacementRecord)

    mutating func holder(_ replica: UInt64) -> Holder?
    /// By replica.
    mutating func holders() -> [Holder]
    mutating func put(_ holder: Holder)
    mutating func removeHolder(_ replica: UInt64)

    mutating func epochStatus() -> EpochStatus
    mutating func setEpochStatus(_ status: EpochStatus)
    mutating func epoch(_ number: EpochNumber) -> Epoch?
    /// Those whose key a holder may still have, by number.
    mutating func openEpochs() -> [Epoch]
    mutating func put(_ epoch: Epoch)

    mutating func tenant(_ name: TenantName) -> Tenant?
    mutating func put(_ tenant: Tenant)

    mutating func key(_ id: KeyID) -> Key?
    mutating func key(named name: KeyName) -> Key?
    /// The key that has the name among its `heldNames`.
    mutating func holder(of name: ObjectName) -> KeyID?
    mutating func hasKeys() -> Bool
    /// The keys that have or had a publication, by id.
    mutating func publishedKeys() -> [Key]
    /// The id of a key never changes. If its name does, the former name leads to no key any more.
    mutating func put(_ key: Key)
    /// How many versions are wrapped under a tenant's key.
    mutating func versionCount(under number: TenantKeyNumber, of tenant: TenantName) -> Int
    /// Removes at most `limit` rows of keys, tenants, usage, grants, limits, policies and resources, and returns
    /// whether none is left. Until then those that are left must not be read.
    mutating func removeContents(limit: Int) -> Bool

    mutating func lifecycle() -> LifecycleRecord
    mutating func setLifecycle(_ record: LifecycleRecord)
    mutating func usage(of key: KeyID) -> KeyUsage?
    mutating func put(_ usage: KeyUsage)

    mutating func backupSettings() -> BackupSettings
    mutating func setBackupSettings(_ settings: BackupSettings)
    mutating func escrow(_ checkValue: [UInt8]) -> EpochEscrow?
    /// By check value.
    mutating func escrows() -> [EpochEscrow]
    mutating func put(_ escrow: EpochEscrow)
    mutating func auditAnchor(of replica: UInt64) -> AuditAnchor?
    mutating func put(_ anchor: AuditAnchor)

    mutating func policy(named name: String) -> Policy?
    /// By name.
    mutating func policies() -> [Policy]
    mutating func put(_ policy: Policy)
    mutating func removePolicy(named name: String)

    mutating func idempotencyRecord(principal: String, key: [UInt8]) -> IdempotencyRecord?
    mutating func idempotencyCount() -> Int
    /// The oldest record by log index.
    mutating func oldestIdempotencyRecord() -> IdempotencyRecord?
    /// How many of the newest records stay, whoever wrote them.
    var idempotencyLimit: Int { get }
    /// Looks at all records but the newest `idempotencyLimit`, and returns the oldest record of the principal who has
    /// most of them. If several have equally many, it is the oldest of all their records.
    mutating func oldestRecordOfBusiestPrincipal() -> IdempotencyRecord?
    /// There is none for the same principal and key.
    mutating func put(_ record: IdempotencyRecord)
    mutating func remove(_ record: IdempotencyRecord)
}

extension KeyTable {
    /// The epochs that are not retired, by number.
    package mutating func epochsInUse() -> [Epoch] { openEpochs().filter { $0.state != .retired } }
}

/// The rule of the group's placement and the regions it is judged by.
package struct PlacementRecord: Hashable, Sendable {
    package var placement: Placement
    /// By name.
    package var regions: [Region]
    /// Nil until the replicas change for the first time.
    package var assignment: ReplicaAssignment?
    /// Whether the placement is being removed: it has no key and takes none.
    package var isClosed = false
    /// The backup that is being restored; empty for none.
    package var restoring = ""
    /// Counts the restores. This and what follows from feature level `safeRestores` on.
    package var generation: UInt64 = 0
    /// Nil while the placement is open.
    package var restoration: Restoration?
    package var partialRestore: PartialRestore?
    /// Holders that had no vote and are no longer assigned, sorted. From feature level `nonVoters` on.
    package var leavingNonVoters: [UInt64] = []
    /// From feature level `twoRegions` on.
    package var mode = ModeRecord()

    /// Nil while the placement is open.
    package var stage: Restoration.Stage? { restoration?.stage ?? (restoring.isEmpty ? nil : .loading) }

    /// The stage as callers are told it.
    package var stageName: String { stage?.name ?? "open" }

    /// The source that is being restored, or for which the rows are given up; empty for none.
    package var successor: String { restoring.isEmpty ? restoration?.successor ?? "" : restoring }

    /// Why the placement serves nobody at present, or nil.
    package var restoreRefusal: Refusal? {
        guard let stage else { return nil }
        return stage == .held ? nil : refusal(in: stage)
    }

    /// Whether the placement serves operators only.
    package var isHeld: Bool { restoration?.stage == .held }

    /// What a caller is told who is not served in this stage.
    package func refusal(in stage: Restoration.Stage) -> Refusal {
        switch stage {
        case .loading: Refusal(.placementBeingRestored, .placement(placement.name))
        case .redoing: Refusal(.placementAwaitsRedo, .placement(placement.name))
        case .held: Refusal(.placementHeld, .placement(placement.name))
        case .discarding: Refusal(.placementBeingDiscarded, .placement(placement.name))
        }
    }

    /// This record with the rule and the regions of another.
    func adopting(_ other: PlacementRecord) -> PlacementRecord {
        var record = self
        record.placement = other.placement
        record.regions = other.regions
        return record
    }

    package init(placement: Placement, regions: [Region]) {
        self.placement = placement
        self.regions = regions.sorted { NameRules.precedes($0.name, $1.name) }
    }
}

/// Where the group's epochs stand.
package struct EpochStatus: Hashable, Sendable {
    /// The newest epoch; the only one that can be pending. Zero before the first.
    package var last: EpochNumber
    /// The newest active one, which wraps.
    package var current: EpochNumber?

    package init(last: EpochNumber = EpochNumber(0), current: EpochNumber? = nil) {
        self.last = last
        self.current = current
    }
}

/// What became of a request, kept for its repetitions.
package struct IdempotencyRecord: Hashable, Sendable {
    package let principal: String
    package let key: [UInt8]
    package let requestDigest: [UInt8]
    package let outcome: CommandOutcome
    /// Log index of the command: the order in which records go.
    package let index: UInt64
    /// Milliseconds since 1970.
    package let at: Int64

    package init(
        principal: String, key: [UInt8], requestDigest: [UInt8], outcome: CommandOutcome, index: UInt64, at: Int64
    ) {
        self.principal = principal
        self.key = key
        self.requestDigest = requestDigest
        self.outcome = outcome
        self.index = index
        self.at = at
    }
}
