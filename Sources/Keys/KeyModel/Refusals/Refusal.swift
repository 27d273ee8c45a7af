/// Why a state machine refuses a command: a numbered reason and its arguments, without a sentence.
///
/// A placement stores the refusal in the command's idempotency record, so all programs must refuse with the same reason
/// and the same arguments. That is why code that runs in apply throws this type and never `KMSError`.
package struct Refusal: Error, Hashable, Sendable {
    /// A value that a sentence mentions. It is never a piece of prose: that is a `detail`.
    package enum Argument: Hashable, Sendable {
        case key(KeyName)
        case placement(PlacementName)
        case tenant(TenantName)
        /// Any other name, such as that of a node, a region, a policy or a principal.
        case name(String)
        /// Names that all apply.
        case names([String])
        /// Names of which one has to be chosen.
        case alternatives([String])
        case version(KeyVersionNumber)
        case epoch(EpochNumber)
        case tenantKey(TenantKeyNumber)
        /// A size, a position or a limit.
        case count(Int)
        /// Any other number, such as a generation or the id of a group.
        case number(UInt64)
        /// The id of a key or of a request for approval.
        case id([UInt8])
        /// A refusal that explains this one.
        case detail(Refusal)
    }

    /// The raw value of the reason. A row may hold one that this program does not know.
    package let number: UInt32
    package let arguments: [Argument]

    package init(_ reason: Reason, _ arguments: Argument...) {
        self.init(number: reason.rawValue, arguments: arguments)
    }

    /// A refusal as a row holds it.
    package init(number: UInt32, arguments: [Argument]) {
        self.number = number
        self.arguments = arguments
    }

    /// Nil if this program does not know the number.
    package var reason: Reason? { Reason(rawValue: number) }

    package var code: KMSError.Code { reason?.code ?? .internalError }
}

/// A refusal in one of the two forms that an idempotency record can hold.
package enum Rejection: Hashable, Sendable {
    case coded(Refusal)
    /// The form below feature level `codedRefusals`. Such a record keeps its form when the level rises.
    case worded(KMSError.Code, String)

    /// The form that every program of this feature level stores.
    init(storing refusal: Refusal, atFeatureLevel level: UInt32) {
        self = level >= FeatureLevel.codedRefusals ? .coded(refusal) : .worded(refusal.code, refusal.releasedSentence)
    }
}
