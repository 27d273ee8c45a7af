/// A restore or a recovery after which the placement has not opened yet. From feature level `safeRestores` on.
package struct Restoration: Hashable, Sendable {
    /// What the placement waits for. The numbers are in rows.
    package enum Stage: UInt32, Hashable, Sendable, CaseIterable {
        /// The rows of a backup are coming in.
        case loading = 1
        /// All rows are there, and the disables and revocations since are being repeated. Nobody is served.
        case redoing = 2
        /// Only operators are served, until one of them opens the placement.
        case held = 3
        /// The rows are being removed.
        case discarding = 4

        /// As callers are told it.
        package var name: String {
            switch self {
            case .loading: "loading"
            case .redoing: "redoing"
            case .held: "held"
            case .discarding: "discarding"
            }
        }

        /// Nil for `open`, and for any other text.
        package init?(name: String) {
            guard let stage = Self.allCases.first(where: { $0.name == name }) else { return nil }
            self = stage
        }
    }

    /// The state that the placement has gone back to.
    package struct Origin: Hashable, Sendable {
        /// Empty for a recovery.
        package var backup: String
        /// The id that the group had, by which audit records name it.
        package var group: UInt64
        package var position: HistoryPosition
        /// Every write that was acknowledged before is in that state. Milliseconds since 1970; zero if not known.
        package var time: Int64

        package init(backup: String, group: UInt64, position: HistoryPosition, time: Int64) {
            self.backup = backup
            self.group = group
            self.position = position
            self.time = time
        }

        /// Whether the state is a survivor's, and so in no backup.
        package var isRecovery: Bool { backup.isEmpty }
    }

    /// The backup for which rows are given up.
    package struct Replacement: Hashable, Sendable {
        package var backup: String
        package var position: HistoryPosition

        package init(backup: String, position: HistoryPosition) {
            self.backup = backup
            self.position = position
        }
    }

    /// What happens between the last row and the first caller.
    package struct Opening: Hashable, Sendable {
        package var redoes: Bool
        package var holds: Bool
        /// Set by a recovery that gives up a region which may have worked alone.
        package var mayLackRevocations = false

        package init(redoes: Bool = false, holds: Bool = false) {
            self.redoes = redoes
            self.holds = holds
        }

        /// Nil if the placement opens at once.
        package var firstStage: Stage? { redoes ? .redoing : holds ? .held : nil }
    }

    package var stage: Stage
    package var origin: Origin
    /// The log index of the entry that began it. Steps name it, so that two attempts never mix.
    package var attempt: UInt64
    /// Counts the entries with rows, which shows whether an attempt is still running.
    package var entries: UInt64 = 0
    /// Whether the stage `redoing` is to follow the stage `loading`.
    package var redoes = false
    /// Whether the stage `held` follows the stage `redoing`.
    package var holds = false
    /// Whether an operator has made a key, a version or a resource that blocks removal. No backup has those.
    package var hasNewKeys = false
    /// The approvers from before, who are in force again when the rows are discarded.
    package var formerApprovers = ApproverSet()
    /// The end of the survivor that a recovery went on from. This and what follows from level `markedHistories` on.
    package var survivorEnd: TrailPlace?
    /// Whether the placement is held only until the sources that are at hand are merged.
    package var awaitsSources = false
    /// The source that is to replace the rows, if that was approved; otherwise empty.
    package var successor = ""

    package init(_ stage: Stage, origin: Origin, attempt: UInt64) {
        self.stage = stage
        self.origin = origin
        self.attempt = attempt
    }
}

/// The permission to add one tenant or one key of a backup to a running placement.
package struct PartialRestore: Hashable, Sendable {
    package var backup: String
    package var tenant: TenantName
    /// Nil for all keys of the tenant.
    package var key: KeyName?
    /// Who got the approval. Set by the state machine.
    package var requester = ""
    /// When it was given, in milliseconds since 1970. Set by the state machine.
    package var grantedAt: Int64 = 0

    /// How long the permission lasts, in milliseconds.
    package static let lifetime = Milliseconds.hour

    package init(backup: String, tenant: TenantName, key: KeyName?) {
        self.backup = backup
        self.tenant = tenant
        self.key = key
    }

    /// Whether the key is among those that are restored.
    package func covers(_ name: KeyName) -> Bool { name.tenant == tenant && name == key ?? name }

    /// Whether the resource is among those that are restored. The restore of one key brings none.
    package func covers(_ id: ResourceID, of kind: ResourceKind) -> Bool {
        key == nil && id.tenant == tenant && kind.has(.restoredWithTenant)
    }

    /// Whether the permission lets this principal add rows of this backup now.
    func isInForce(for backup: String, by principal: String, at now: Int64) -> Bool {
        self.backup == backup && requester == principal && now - grantedAt < Self.lifetime
    }
}

/// The note on a version that was destroyed, and that a restore has brought back. Times are milliseconds since 1970.
package struct VersionReturn: Hashable, Sendable {
    package var destroyedAt: Int64
    package var restoredAt: Int64

    package init(destroyedAt: Int64, restoredAt: Int64) {
        self.destroyedAt = destroyedAt
        self.restoredAt = restoredAt
    }
}
