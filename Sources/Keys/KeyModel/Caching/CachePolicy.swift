/// How long, and for how many messages, a caller may keep a data key. The default allows no caching.
package struct CachePolicy: Hashable, Sendable {
    /// The ages that operators may choose, in milliseconds.
    package static let ages: ClosedRange<Int64> = 1000...Milliseconds.day
    package static let off = CachePolicy()

    /// In milliseconds. Zero turns caching off.
    package var maxAge: Int64
    /// The messages that one data key may seal. Zero is no bound.
    package var maxMessages: UInt64

    package init(maxAge: Int64 = 0, maxMessages: UInt64 = 0) {
        self.maxAge = maxAge
        self.maxMessages = maxMessages
    }

    /// The policy in force for a key.
    package init(of key: Key, tenant: Tenant?) {
        self = key.caching.policy ?? key.inheritedCaching(from: tenant)?.policy ?? .off
    }

    package var isOff: Bool { maxAge == 0 }

    /// Whether operators can have chosen these bounds.
    package var isWellFormed: Bool { self == .off || Self.ages.contains(maxAge) }

    /// Whether this policy allows anything that the other one does not.
    package func isLooser(than other: CachePolicy) -> Bool { limited(to: other) != self }

    /// The lower one of each bound.
    package func limited(to other: CachePolicy) -> CachePolicy {
        guard !isOff, !other.isOff else { return .off }
        let bounds: [UInt64] = [maxMessages, other.maxMessages].filter { $0 != 0 }
        return CachePolicy(maxAge: min(maxAge, other.maxAge), maxMessages: bounds.min() ?? 0)
    }

    func check() throws(Refusal) {
        guard isWellFormed else { throw Refusal(.cacheAgeOutOfRange) }
    }
}

/// The texts of a policy in audit records, from which a redo reads it.
extension CachePolicy {
    /// The effect of a call that leaves a key to its tenant's default.
    package static let inheritedEffect = "inherited"

    /// As `age 300000 ms, messages 1000000`, or `off`.
    package var effect: String { isOff ? "off" : "age \(maxAge) ms, messages \(maxMessages)" }

    /// Nil unless `effect` can have made the text.
    package init?(effect text: String) {
        guard text != Self.off.effect else {
            self = .off
            return
        }
        let words = text.split(separator: " ")
        guard words.count == 5, let age = Int64(words[1]), let messages = UInt64(words[4]) else { return nil }
        let read = CachePolicy(maxAge: age, maxMessages: messages)
        guard read.isWellFormed, read.effect == text else { return nil }
        self = read
    }
}
