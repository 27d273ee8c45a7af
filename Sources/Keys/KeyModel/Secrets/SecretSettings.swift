import Bytes

/// The settings of a secret, or the defaults of a mount. The latter are the body of a resource of the kind
/// `secretDefaults`, whose name is the mount's path.
package struct SecretSettings: Hashable, Sendable {
    /// Nil leaves a setting as it is.
    package struct Change: Hashable, Sendable {
        package var maximumVersions: UInt32?
        package var requiresCAS: Bool?
        package var deletionDelay: Int64?

        package init(maximumVersions: UInt32? = nil, requiresCAS: Bool? = nil, deletionDelay: Int64? = nil) {
            self.maximumVersions = maximumVersions
            self.requiresCAS = requiresCAS
            self.deletionDelay = deletionDelay
        }

        package func validate() throws(Refusal) {
            guard SecretSettings().after(self).isWithinLimits else {
                throw Refusal(.secretSettingsOutOfRange, .count(SecretLimits.versions))
            }
        }
    }

    private static let format: UInt8 = 1

    /// Zero where it is not set.
    package var maximumVersions: UInt32 = 0
    /// Whether each write must name the version that it replaces (check-and-set).
    package var requiresCAS = false
    /// How long after its creation a version is deleted, in milliseconds. Zero where it is not set.
    package var deletionDelay: Int64 = 0

    package init() {}

    /// These settings with those that the change sets.
    package func after(_ change: Change) -> SecretSettings {
        var next = self
        next.maximumVersions = change.maximumVersions ?? maximumVersions
        next.requiresCAS = change.requiresCAS ?? requiresCAS
        next.deletionDelay = change.deletionDelay ?? deletionDelay
        return next
    }

    /// What holds for a secret with these settings: the larger number of versions, and the shorter time.
    package func combined(with defaults: SecretSettings) -> SecretSettings {
        var combined = self
        combined.maximumVersions = max(maximumVersions, defaults.maximumVersions)
        combined.requiresCAS = requiresCAS || defaults.requiresCAS
        if deletionDelay == 0 || (1..<max(deletionDelay, 1)).contains(defaults.deletionDelay) {
            combined.deletionDelay = defaults.deletionDelay
        }
        return combined
    }

    /// How many versions a secret keeps for which these settings hold.
    package var keptVersions: Int { maximumVersions == 0 ? SecretLimits.defaultVersions : Int(maximumVersions) }

    /// Whether a secret can keep fewer versions with these settings than with `earlier`, whatever they are combined
    /// with.
    package func mayKeepFewerVersions(than earlier: SecretSettings) -> Bool {
        keptVersions < earlier.keptVersions || maximumVersions < earlier.maximumVersions
    }

    /// Whether these settings can delete a version sooner than `earlier`, whatever they are combined with.
    package func mayDeleteSooner(than earlier: SecretSettings) -> Bool {
        deletionDelay != 0 && (earlier.deletionDelay == 0 || deletionDelay < earlier.deletionDelay)
    }

    /// The deletion time of a version that is written or undeleted now, in nanoseconds; zero for none.
    func deletionTime(from now: Int64) -> Int64 {
        deletionDelay == 0 ? 0 : Milliseconds.nanoseconds(now + deletionDelay)
    }

    private var isWithinLimits: Bool {
        maximumVersions <= SecretLimits.versions && (0...SecretLimits.longestDeletionDelay).contains(deletionDelay)
    }

    /// Nil for bytes that no release has written.
    package init?(body: [UInt8]) {
        var reader = ByteReader(body)
        guard reader.integer(UInt8.self) == Self.format else { return nil }
        self.init(reading: &reader)
        guard reader.isAtEnd else { return nil }
    }

    package var body: [UInt8] {
        var bytes = [Self.format]
        write(to: &bytes)
        return bytes
    }

    init?(reading reader: inout ByteReader<[UInt8]>) {
        guard let maximumVersions = reader.integer(UInt32.self), let requiresCAS = reader.flag(),
            let deletionDelay = reader.integer(Int64.self)
        else { return nil }
        self.maximumVersions = maximumVersions
        self.requiresCAS = requiresCAS
        self.deletionDelay = deletionDelay
        guard isWithinLimits else { return nil }
    }

    func write(to bytes: inout [UInt8]) {
        bytes.append(bigEndian: maximumVersions)
        bytes.append(requiresCAS ? 1 : 0)
        bytes.append(bigEndian: deletionDelay)
    }
}
