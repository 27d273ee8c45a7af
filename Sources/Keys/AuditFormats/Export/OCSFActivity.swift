import KeyModel

/// The activities of OCSF's class API Activity, by their `activity_id`.
enum OCSFActivity: Int {
    case create = 1
    case read = 2
    case update = 3
    case delete = 4
    /// Uses of keys, and what a node notes about itself.
    case other = 99

    /// An action names the permission that a call needed. Where one permission covers several kinds of call, only the
    /// record's effect tells them apart.
    init(of record: AuditRecord) {
        if Self.isDeletion(record) {
            self = .delete
        } else if Self.changesNothing(record) {
            self = .read
        } else {
            self.init(verb: String(record.action.prefix { $0.isLowercase }))
        }
    }

    /// Nil for `other`, where the schema wants the source's own word.
    var caption: String? {
        switch self {
        case .create: "Create"
        case .read: "Read"
        case .update: "Update"
        case .delete: "Delete"
        case .other: nil
        }
    }

    private init(verb: String) {
        switch verb {
        case "create", "import", "add", "restore": self = .create
        case "describe", "list", "get", "read", "explain", "export": self = .read
        case "rotate", "disable", "enable", "tag", "put", "set", "apply", "manage", "deactivate", "compromise",
            "schedule", "cancel", "transfer", "approve", "recover", "update", "configure", "delete":
            self = .update
        case "destroy", "revoke", "prune", "remove": self = .delete
        default: self = .other
        }
    }

    /// Whether the record is known as a deletion by the last words of its effect, so that no note may follow them.
    static func isDeletionByLastWords(_ record: AuditRecord) -> Bool {
        ["putPolicy", "setLimit", "manageEpochs", "applyTopology", "manageBackups"].contains(record.action)
            && isDeletion(record)
    }

    private static func isDeletion(_ record: AuditRecord) -> Bool {
        let effect = record.effect
        let words = effect.split(separator: " ")
        if effect.hasPrefix(ResourceChange.effectPrefix) {
            let notes = effect.split(separator: ";").dropFirst()
            return notes.contains { $0.hasPrefix(" delete ") } && !notes.contains { $0.hasPrefix(" put ") }
        }
        switch record.action {
        // Only the record of the scheduling names who asked: at the deadline a node destroys the version by itself.
        case "scheduleDestruction", "audit.prune": return true
        // "policy deleted" is the effect of storing a policy of that name.
        case "putPolicy": return words.last == "deleted" && words.dropLast(2).last == "policy"
        // The same action undeletes, which is an update.
        case "deleteSecret": return words.first != "undeleted"
        case "setLimit": return words.last == "removed"
        case "manageEpochs": return words.last == "wiped"
        case "manageNodes": return words.first == "revoke" || effect == "replica and epoch keys wiped"
        case "applyTopology": return words.dropLast().suffix(3) == ["removal", "of", "node"]
        case "manageBackups":
            let removesDestination = words.last == "removed" && words.dropLast().suffix(2) != ["is", "under"]
            let wipesShare = words.dropLast().suffix(2) == ["wiped", "by"]
            return removesDestination || wipesShare
        default: return false
        }
    }

    private static func changesNothing(_ record: AuditRecord) -> Bool {
        switch record.action {
        case "applyTopology", "manageNodes": record.effect == "rehearsal"
        case "setKeyFloor": record.effect.hasSuffix(", dry run")
        case "manageMounts": record.effect == "mounts listed"
        case "createReport": record.effect == "public keys"
        default: false
        }
    }
}
