package import Audit
package import KeyModel

/// One action of a caller while the node serves it. A request that touches two keys, as ReEncrypt does, has two.
package struct Call: Sendable {
    /// Who makes the call's record durable.
    enum RecordState: Hashable {
        /// This node, before it replies.
        case unwritten
        /// Every holder, from the log entry that carries the record with this outcome.
        case inLogEntry(AuditOutcome)
        /// Nobody, as long as the call succeeds.
        case omitted
    }

    package let action: Action
    package let context: RequestContext
    package var record: AuditRecord
    /// Set where the call is to be retried after a quorum has confirmed this placement.
    package private(set) var placementToConfirm: PlacementName?
    /// Set where the caller has named the key in a transit mount, which counts even if the key does not exist.
    package var keyInMount: AccessTarget?
    var recordState = RecordState.unwritten
    /// Nil until the call has entered a placement, and in calls about the federation.
    var placement: PlacementRuntime?
    /// Whether the directory takes the place of the placement.
    var hasEnteredDirectory = false
    /// Set where the caller has named the key by another name than its own.
    private(set) var resolvedName: ResolvedName?

    init(_ action: Action, in context: RequestContext, record: AuditRecord) {
        self.action = action
        self.context = context
        self.record = record
    }

    /// When the call began, in milliseconds since 1970.
    package var time: Int64 { record.time / 1_000_000 }

    package var isAllowed: Bool {
        if case .allow = record.decision { true } else { false }
    }

    /// Whether a log entry carries the call's record.
    package var isRecordInLog: Bool {
        if case .inLogEntry = recordState { true } else { false }
    }

    /// Marks the call for one retry after a quorum read, because this replica may lag.
    package mutating func retryAfterQuorumRead(of placement: PlacementName) {
        if context.confirmation == .local { placementToConfirm = placement }
    }

    /// For a call that is about to say that something does not exist. It asks the quorum first, and throws if it has
    /// asked in vain. `subject` is what the call has not found, as in "the token".
    package mutating func confirmAbsence(of subject: String, in placement: PlacementName) throws(KMSError) {
        retryAfterQuorumRead(of: placement)
        guard context.confirmation == .unconfirmed else { return }
        throw KMSError(.noLeader, "this node does not know \(subject), and cannot reach a quorum")
    }

    /// Allows the call without asking the policies. `rule` names the reason in the record.
    package mutating func allow(by rule: String) {
        record.decision = .allow
        record.rules = [rule]
    }

    /// Enters the placement that an earlier call of the same session has found.
    package mutating func resume(at runtime: PlacementRuntime) {
        placement = runtime
        record.placement = runtime.name.rawValue
    }

    /// Allows the call in a placement where an earlier call, or the node itself, has decided already.
    package mutating func allow(at runtime: PlacementRuntime, by rules: [String]) {
        resume(at: runtime)
        record.decision = .allow
        record.rules = rules
    }

    /// Makes this node write the record although a log entry carries it, because the entry lacks a part of it.
    package mutating func requireOwnRecord() { recordState = .unwritten }

    /// Leaves no record if the call succeeds.
    package mutating func omitRecord() { recordState = .omitted }

    /// The target under the name that the caller has sent, which is all that a denial may repeat.
    package func asSent(_ target: AccessTarget) -> AccessTarget {
        guard let resolvedName, target.keyName == resolvedName.key else { return target }
        return AccessTarget(resolvedName.sent, tags: [])
    }

    /// What policies are asked about for a name that the caller has sent, and the key that has it.
    func target(_ name: KeyName, of key: Key?) -> AccessTarget {
        if let key { return AccessTarget(key) }
        guard let keyInMount, keyInMount.keyName == name else { return AccessTarget(name, tags: []) }
        return keyInMount
    }

    mutating func note(_ name: ResolvedName) {
        resolvedName = name
        record.notes = [name.note]
    }

    /// Throws if a service has left out `enter`.
    func enteredPlacement() throws(KMSError) -> PlacementRuntime {
        guard let placement else { throw KMSError(.internalError, "the call has not entered a placement") }
        return placement
    }

    /// The only placement that the call may change. Throws if a service has left out the authorization.
    func admittedPlacement() throws(KMSError) -> PlacementRuntime {
        guard isAllowed else { throw KMSError.unauthorizedCall }
        return try enteredPlacement()
    }
}

extension KMSError {
    package static let unauthorizedCall = KMSError(.internalError, "the call was served without an authorization")
}

extension AuditRecord {
    /// Notes the key that a call is about.
    package mutating func describe(_ name: KeyName) {
        placement = name.placement.rawValue
        tenant = name.tenant.rawValue
        keyName = name.key
    }

    /// Notes the tenant and the key or secret that a call is about. A secret's path has a slash, and no key's name has.
    package mutating func describe(_ target: AccessTarget) {
        tenant = target.tenant?.rawValue ?? ""
        keyName = target.key ?? target.secret ?? ""
    }
}

extension Result {
    /// Nil for a success.
    package var failure: Failure? {
        if case .failure(let error) = self { error } else { nil }
    }
}
