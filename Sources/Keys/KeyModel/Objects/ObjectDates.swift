/// The dates that a KMIP client has set for a key, in milliseconds since 1970. They hold for all its versions, and for
/// both halves of a pair. From feature level `objectProfiles` on.
///
/// No command is written when a date comes. Each holder judges by its own clock, so a date also holds without a quorum.
package struct ObjectDates: Hashable, Sendable {
    /// What a date does. The raw values are the names of KMIP's attributes.
    package enum Kind: String, Hashable, Sendable, CaseIterable {
        case activation = "Activation Date"
        /// The key opens and verifies nothing before it.
        case processStart = "Process Start Date"
        /// The key encrypts and signs nothing from then on.
        case protectStop = "Protect Stop Date"
        case deactivation = "Deactivation Date"

        /// The right of the change that the date causes.
        package var action: Action {
            switch self {
            case .activation, .processStart: .enableKey
            case .protectStop, .deactivation: .deactivateKey
            }
        }
    }

    package var activation: Int64?
    package var processStart: Int64?
    package var protectStop: Int64?
    package var deactivation: Int64?

    package init() {}

    package subscript(kind: Kind) -> Int64? {
        get {
            switch kind {
            case .activation: activation
            case .processStart: processStart
            case .protectStop: protectStop
            case .deactivation: deactivation
            }
        }
        set {
            switch kind {
            case .activation: activation = newValue
            case .processStart: processStart = newValue
            case .protectStop: protectStop = newValue
            case .deactivation: deactivation = newValue
            }
        }
    }

    /// The dates that are set.
    package var all: [(kind: Kind, date: Int64)] { Kind.allCases.compactMap { kind in self[kind].map { (kind, $0) } } }

    package var isEmpty: Bool { self == ObjectDates() }

    /// Whether the date is set, and has come.
    package func hasCome(_ kind: Kind, at now: Int64) -> Bool { self[kind].map { $0 <= now } ?? false }

    /// Whether one of these dates forbids a use at a time at which `other` allows it.
    package func forbidsMore(than other: ObjectDates) -> Bool {
        let beginsLater = activation ?? 0 > other.activation ?? .max || processStart ?? 0 > other.processStart ?? 0
        let endsSooner =
            protectStop ?? .max < other.protectStop ?? .max || deactivation ?? .max < other.deactivation ?? .max
        return beginsLater || endsSooner
    }
}

extension KeyVersion {
    /// This version in the state that the dates have given it by now.
    func following(_ dates: ObjectDates?, at now: Int64) -> KeyVersion {
        guard let dates else { return self }
        var next = self
        if state == .awaitingActivation, let start = dates.activation, start <= min(now, dates.deactivation ?? .max) {
            next.state = .active
            next.activatedAt = start
        }
        if next.state == .active || next.state == .awaitingActivation, dates.hasCome(.deactivation, at: now) {
            next.state = .deactivated
            next.deactivatedAt = dates.deactivation
        }
        return next
    }
}

extension Key {
    /// This key with the states that its dates have given it by now. The next change of its state stores them.
    package func settled(at now: @autoclosure () -> Int64) -> Key {
        guard let dates = object?.dates, !dates.isEmpty else { return self }
        let time = now()
        var key = self
        key.versions = versions.map { $0.following(dates, at: time) }
        return key
    }
}
