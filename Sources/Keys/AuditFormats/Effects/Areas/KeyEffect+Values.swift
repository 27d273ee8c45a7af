import Bytes
package import KeyModel

extension KeyEffect {
    /// The kind of a new key.
    package struct CreatedKey: Hashable, Sendable {
        package var algorithm: Algorithm
        package var purpose: KeyPurpose
        package var isExportable = false
        package var isImported = false
        package var isReleasable = false
        package var isDerived = false
        package var awaitsActivation = false
        package var expiresAt: Int64?

        package init(algorithm: Algorithm, purpose: KeyPurpose) {
            self.algorithm = algorithm
            self.purpose = purpose
        }
    }

    /// A version that came from Vault. A record has room for only the beginnings of so many fingerprints.
    package struct ImportedVersion: Hashable, Sendable {
        package let number: KeyVersionNumber
        package let fingerprintStart: [UInt8]

        package init(number: KeyVersionNumber, fingerprint: [UInt8]) {
            self.number = number
            fingerprintStart = Array(fingerprint.prefix(8))
        }
    }

    /// The state of a version, without the dates that a record leaves out.
    package enum VersionState: String, Hashable, Sendable, CaseIterable {
        case pending, active, disabled, deactivated, compromised, destroyed
        case scheduledForDestruction = "scheduled for destruction"
        case awaitingActivation = "pre-active"
    }

    /// A version and its new state.
    package struct ChangedVersion: Hashable, Sendable {
        package let number: KeyVersionNumber
        package let state: VersionState

        package init(_ number: KeyVersionNumber, to state: VersionState) {
            self.number = number
            self.state = state
        }
    }

    /// The versions whose state a call has changed.
    package enum VersionChanges: Hashable, Sendable {
        /// Empty if no version has changed.
        case each([ChangedVersion])
        /// Too many to name. Versions between the two are left out if `count` is lower than their number.
        case range(count: Int, first: KeyVersionNumber, last: KeyVersionNumber, to: VersionState)
    }
}

extension KeyEffect.CreatedKey {
    var text: String {
        EffectText.present([
            "algorithm \(algorithm.rawValue)", "purpose \(purpose.rawValue)",
            isExportable ? "exportable" : "not exportable", isImported ? "imported" : nil,
            isReleasable ? "releasable" : nil, isDerived ? "derived" : nil, awaitsActivation ? "pre-active" : nil,
            expiresAt.map { "expires \(EffectText.date($0))" },
        ])
    }

    init?(_ items: ClauseItems) {
        guard let algorithm = Algorithm(rawValue: items.word(after: "algorithm") ?? ""),
            let purpose = KeyPurpose(rawValue: items.word(after: "purpose") ?? "")
        else { return nil }
        self.init(algorithm: algorithm, purpose: purpose)
        isExportable = items.has("exportable")
        isImported = items.has("imported")
        isReleasable = items.has("releasable")
        isDerived = items.has("derived")
        awaitsActivation = items.has("pre-active")
        expiresAt = items.word(after: "expires").map(EffectText.time(of:))
    }
}

extension KeyEffect.ImportedVersion {
    var text: String { "\(number):\(EffectText.hex(fingerprintStart))" }

    init(text: String) {
        let digits = text.prefix { $0 != ":" }
        let fingerprint = Hexadecimal.decode(String(text.dropFirst(digits.count + 1)))
        self.init(number: KeyVersionNumber(UInt32(digits) ?? 0), fingerprint: fingerprint ?? [])
    }
}

extension KeyEffect.VersionState {
    init(_ state: KeyState) {
        self =
            switch state {
            case .preActive: .pending
            case .active: .active
            case .suspended: .disabled
            case .deactivated: .deactivated
            case .compromised: .compromised
            case .pendingDestruction: .scheduledForDestruction
            case .destroyed: .destroyed
            case .awaitingActivation: .awaitingActivation
            }
    }
}

extension KeyEffect.VersionChanges {
    /// The most versions that a record names one by one.
    private static let mostNamed = 4

    /// The versions whose state differs between two states of a key.
    package init(from before: Key, to after: Key) {
        let changed = after.versions.filter { $0.state != before.version($0.number)?.state }
        if changed.count > Self.mostNamed, let first = changed.first, let last = changed.last {
            let state = KeyEffect.VersionState(first.state)
            self = .range(count: changed.count, first: first.number, last: last.number, to: state)
        } else {
            self = .each(changed.map { KeyEffect.ChangedVersion($0.number, to: KeyEffect.VersionState($0.state)) })
        }
    }

    var text: String {
        switch self {
        case .each(let versions) where versions.isEmpty: "unchanged"
        case .each(let versions): EffectText.commas(versions.map { "version \($0.number) \($0.state.rawValue)" })
        case .range(let count, let first, let last, let state):
            "\(count) versions from \(first) to \(last) \(state.rawValue)"
        }
    }

    /// Reads the numbers and states by their places. The form that calls this compares all the words.
    init?(text: String) {
        let words = text.split(separator: " ", maxSplits: 6)
        if words.count == 7, let count = Int(words[0]), let first = UInt32(words[3]), let last = UInt32(words[5]) {
            guard let state = KeyEffect.VersionState(rawValue: String(words[6])) else { return nil }
            self = .range(count: count, first: KeyVersionNumber(first), last: KeyVersionNumber(last), to: state)
            return
        }
        let versions = EffectText.items(of: text, separator: ", ").compactMap { item -> KeyEffect.ChangedVersion? in
            let words = item.split(separator: " ", maxSplits: 2)
            guard words.count == 3, let number = UInt32(words[1]),
                let state = KeyEffect.VersionState(rawValue: String(words[2]))
            else { return nil }
            return KeyEffect.ChangedVersion(KeyVersionNumber(number), to: state)
        }
        self = .each(versions)
    }
}
