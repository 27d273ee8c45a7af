package import KeyModel
package import TraceContext

/// Whether the rules allowed what was asked.
package enum AuditDecision: UInt8, Hashable, Sendable, CaseIterable {
    case allow = 1
    case deny = 2
    /// The call ended before any rule was asked, for example because the caller could not be authenticated.
    case undecided = 3
}

/// How a call ended: `ok`, the code of the error that was returned, or the verdict on a signature or MAC.
package struct AuditOutcome: RawRepresentable, Hashable, Sendable {
    package var rawValue: String

    package init(rawValue: String) { self.rawValue = rawValue }

    /// The outcome of a call that was refused or failed with this code.
    package init(_ code: KMSError.Code) { self.rawValue = code.rawValue }

    /// The call was answered.
    package static let done = AuditOutcome(rawValue: "ok")
    /// The caller was told that the signature is not valid. That answer is no error.
    package static let invalidSignature = AuditOutcome(rawValue: "invalidSignature")
    /// The same for a MAC.
    package static let invalidMac = AuditOutcome(rawValue: "invalidMac")
}

/// Where a change stands in its group's log: ties the record to the replicated entry.
package struct AuditedChange: Hashable, Sendable {
    package var group: UInt64
    package var term: UInt64
    package var index: UInt64

    package init(group: UInt64, term: UInt64, index: UInt64) {
        self.group = group
        self.term = term
        self.index = index
    }
}

/// One call, as it is proven later: who wanted what, from where, what was decided and why, how it ended, and where it
/// ran.
///
/// Fields are an allow-list. There is none for plaintext, ciphertext, key bytes or tokens. A log stores `expanded`,
/// which fits `AuditRecordCodec.textLimit`. A record of a placement stays on the nodes of that placement.
package struct AuditRecord: Hashable, Sendable {
    /// Wall clock at the end of the call, in nanoseconds since 1970.
    package var time: Int64
    package var requestID = ""
    /// The caller's SPIFFE id, or whom else the protocol authenticated.
    package var principal = ""
    /// How the caller was authenticated, for example `mtls`.
    package var authentication = ""
    /// The caller's address and port.
    package var source = ""
    /// The protocol that the call came through, for example `grpc` or `kubernetes`.
    package var door = ""
    /// The caller's trace, if it named one.
    package var traceParent: TraceParent?
    /// Where a change stands in its history, and what a redo must do if it is lost.
    package var mark: ChangeMark?
    package var action: String
    package var placement = ""
    package var tenant = ""
    package var keyName = ""
    /// The immutable id of the key, 16 bytes; empty where no key was found or meant.
    package var keyID: [UInt8] = []
    /// Zero where no version is concerned.
    package var keyVersion: UInt32 = 0
    package var decision: AuditDecision
    /// Ids of the policy rules that decided.
    package var rules: [String] = []
    package var outcome: AuditOutcome
    /// A digest of the caller's encryption context; never the context itself.
    package var contextDigest: [UInt8] = []
    package var bytesIn: UInt64 = 0
    package var bytesOut: UInt64 = 0
    package var latencyNanoseconds: UInt64 = 0
    /// How old the state was that answered. Nil where none was consulted.
    package var freshnessMilliseconds: UInt64?
    /// The node that executed the call: with `region` it proves the place.
    package var node: String
    package var region: String
    /// Set for writes only.
    package var change: AuditedChange?
    /// The sentence that is stored for `effect`. It is for showing: a program that needs its meaning reads `effect`.
    package internal(set) var effectText = ""
    /// Further facts of a change, which `expanded` adds to the effect. Empty in a record that was read.
    package var notes: [AuditEffect] = []
    /// Texts that `expanded` puts into records of their own. Empty in a record that was read.
    package var details: [AuditDetail] = []

    /// The fields that every record has; the others are set where they apply.
    package init(
        time: Int64, action: String, decision: AuditDecision, outcome: AuditOutcome, node: String, region: String
    ) {
        self.time = time
        self.action = action
        self.decision = decision
        self.outcome = outcome
        self.node = node
        self.region = region
    }

    /// What the call has done. The record keeps the text, so that its bytes stay the same whoever has written it, and
    /// parses that text whenever this is read.
    package var effect: AuditEffect {
        get { AuditEffect(parsing: effectText, action: action) }
        set { effectText = newValue.text }
    }

    /// Adds clauses to the end of the effect.
    package mutating func append(_ effect: AuditEffect) { effectText = Self.joined([effectText, effect.text]) }

    /// Says before the effect that the call has only been checked.
    package mutating func markAsDryRun() { effectText = Self.joined([CallEffect.dryRun.text, effectText]) }

    /// Says before the effect which approvals the refused call waits for.
    package mutating func markAsWaiting(_ wait: AuditEffect) {
        effectText = effectText.isEmpty ? wait.text : "\(wait.text): \(effectText)"
    }

    static func joined(_ texts: [String]) -> String {
        texts.filter { !$0.isEmpty }.joined(separator: AuditEffect.separator)
    }
}
