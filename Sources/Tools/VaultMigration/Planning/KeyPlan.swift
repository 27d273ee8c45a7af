import ClientAPI
import FoundationEssentials
import KeyCrypto
import KeyFormats
import KeyModel

/// What brings a key in Claviger up to date with the source. Making it performs no I/O.
struct KeyPlan {
    /// A key of the source that can move, with the fingerprints of the versions that the source exports.
    struct Candidate {
        let key: SourceKey
        let type: KeyType
        let fingerprints: [UInt32: [UInt8]]
        /// Of the UUID of its mount.
        let source: Digest
        /// Whether the operator has named this RSA key for encrypting.
        let encrypts: Bool
        /// The placement that it moves into.
        let placement: String

        /// Whether a moved version is the same at the source, by material or else by date. Nil if neither can tell.
        func matches(_ moved: Claviger_V1_TransitKeyVersion) -> Bool? {
            if !moved.fingerprint.isEmpty, let given = fingerprints[moved.number] {
                return moved.fingerprint.elementsEqual(given)
            }
            guard moved.created != 0, let given = key.created[moved.number], given != 0 else { return nil }
            return moved.created == given
        }
    }

    let algorithm: String
    /// Empty for the algorithm's default purpose.
    private(set) var purpose = ""
    /// The versions to add, in ascending order.
    private(set) var versions: [UInt32] = []
    /// Nil if the settings in Claviger stay.
    private(set) var settings: KeySettings?
    /// As Claviger has it. The source's period does not move, or both sides would rotate and their versions differ.
    let autoRotateSeconds: Int64
    private(set) var origin: Origin
    private(set) var problems: [Problem] = []

    /// The type of a key that can move. Throws the reason why another one stays behind.
    static func type(of key: SourceKey) throws(Problem) -> KeyType {
        if key.isConvergent { throw Problem(.convergent, "Claviger has no convergent encryption") }
        guard let type = key.type else { throw Problem(.otherKeyType, "Claviger lacks the type \(key.typeName)") }
        guard !key.isDerived || type == .aes256 && key.derivation == "hkdf_sha256" else {
            throw Problem(.otherKeyType, "Claviger derives only keys of aes256-gcm96, and only by hkdf_sha256")
        }
        guard key.latestVersion <= Key.maximumVersions else {
            throw Problem(
                .tooManyVersions, "it has reached version \(key.latestVersion), and the limit is \(Key.maximumVersions)"
            )
        }
        if key.isSoftDeleted { throw Problem(.softDeleted, "the source has soft-deleted it") }
        guard key.isExportable else { throw Problem(.notExportable, "it is not exportable") }
        return type
    }

    /// Throws a `Problem` if the key must not be touched.
    init(_ candidate: Candidate, here: Claviger_V1_DescribeTransitKeyResponse) throws {
        let key = candidate.key
        algorithm = candidate.type.algorithmNames[0]
        autoRotateSeconds = here.key.settings.autoRotateSeconds
        origin = Origin(source: candidate.source)
        if here.hasKey {
            try planUpdate(of: here.key, from: candidate)
        } else {
            try planCreation(of: candidate, deleted: here.deletedVersions)
        }
        let present = Set(here.key.versions.filter { !$0.destroyed }.map(\.number))
        let withheld = (key.oldestVersion..<key.settings.floor).filter { !present.contains($0) }
        problems.add(
            .belowFloor, versions: withheld, "below min_decryption_version, so the source does not export them")
        if key.rotatesAutomatically, autoRotateSeconds == 0 {
            problems.append(Problem(.automaticRotation, "its auto_rotate_period does not move"))
        }
        let encrypts = purpose == "encrypt"
        problems +=
            LostFeatures(key: key, type: candidate.type, encrypts: encrypts, placement: candidate.placement)
            .problems
    }

    private mutating func planCreation(of candidate: Candidate, deleted: [Claviger_V1_TransitKeyVersion]) throws {
        let key = candidate.key
        let given = key.settings.floor...key.latestVersion
        if deleted.contains(where: { given.contains($0.number) && $0.created == key.created[$0.number] ?? 0 }) {
            throw Problem(.deletedHere, "it was deleted in Claviger after it had moved")
        }
        versions = Array(given)
        settings = key.settings
        guard case .rsa = candidate.type else { return }
        purpose = candidate.encrypts ? "encrypt" : "sign"
    }

    private mutating func planUpdate(of here: Claviger_V1_TransitKey, from candidate: Candidate) throws {
        let key = candidate.key
        origin = try Origin(Array(here.origin), requiring: candidate.source)
        purpose = here.purpose
        let moved = here.versions.filter(\.fromVault)
        let lastMoved = moved.last?.number ?? 0
        let comparisons = moved.compactMap(candidate.matches)
        guard !comparisons.contains(false), here.algorithm == algorithm, here.derived == key.isDerived else {
            throw Problem(.otherMaterial, "the key of this name in Claviger has other material")
        }
        guard key.latestVersion >= lastMoved else {
            throw Problem(.otherMaterial, "the source is back at version \(key.latestVersion), from \(lastMoved)")
        }
        guard !candidate.encrypts || here.purpose == "encrypt" else {
            throw Problem(.otherPurpose, "it has moved for signing already")
        }
        versions = (key.settings.floor...key.latestVersion).filter { $0 > lastMoved }
        if here.versions.contains(where: { !$0.fromVault }) {
            guard versions.isEmpty else {
                throw Problem(.changedOnBothSides, "both sides have rotated it since version \(lastMoved)")
            }
            problems.append(Problem(.changedHere, "Claviger has rotated it since version \(lastMoved)"))
        }
        // The source may have created another key under the name, whose versions and settings must not reach this one.
        guard !comparisons.isEmpty || versions.isEmpty else {
            throw Problem(
                .notComparable,
                "Claviger has versions up to \(lastMoved), the source exports versions from \(key.settings.floor), and "
                    + "none can be compared, so it may be another key")
        }
        let trimmed = moved.filter { !$0.destroyed && $0.number < key.oldestVersion }
        problems.add(.goneAtSource, versions: trimmed.map(\.number), "trimmed at the source, and still in Claviger")
        let lost = moved.filter { $0.destroyed && $0.number >= key.settings.floor }
        problems.add(.goneHere, versions: lost.map(\.number), "usable at the source, and destroyed in Claviger")
        if !comparisons.isEmpty { try planSettings(key.settings, of: here) }
    }

    private mutating func planSettings(_ given: KeySettings, of here: Claviger_V1_TransitKey) throws {
        // A floor that the source has lowered cannot reach versions that are destroyed in Claviger.
        let wanted = given.raised(to: here.versions.first { !$0.destroyed }?.number ?? 0)
        let present = KeySettings(
            floor: max(1, here.settings.minDecryptionVersion),
            minimumEncryptionVersion: here.settings.minEncryptionVersion, allowsDeletion: here.settings.deletionAllowed)
        let presentDigest = try Digest(of: present)
        let digest = try Digest(of: wanted)
        // Claviger may have destroyed further versions since the last run, which is no change at the source.
        let isAsLastRun = try (given.floor...wanted.floor).contains { floor in
            try Digest(of: given.raised(to: floor)) == origin.settings
        }
        switch Change(source: isAsLastRun ? origin.settings : digest, here: presentDigest, lastRun: origin.settings) {
        case .neither: origin.settings = presentDigest
        case .atSource: settings = wanted
        case .here: problems.append(Problem(.changedHere, "its settings were changed in Claviger"))
        case .onBothSides: throw Problem(.changedOnBothSides, "both sides have changed its settings")
        }
    }

    /// What the source serves, and Claviger has but refuses to use.
    static func unusable(_ here: Claviger_V1_Key, servedAs key: SourceKey) -> [Problem] {
        var problems = here.enabled ? [] : [Problem(.unusableHere, "it is disabled in Claviger")]
        let served = here.versions.filter { (key.settings.floor...key.latestVersion).contains($0.number) }
        let states: [(Claviger_V1_KeyState, String)] = [
            (.disabled, "disabled"), (.compromised, "compromised"), (.expired, "expired"),
        ]
        for (state, word) in states {
            let numbers = served.filter { $0.state == state }.map(\.number)
            problems.add(.unusableHere, versions: numbers, "usable at the source, and \(word) in Claviger")
        }
        let retired = served.filter { $0.number == here.primaryVersion && $0.state == .deactivated }
        problems.add(
            .unusableHere, versions: retired.map(\.number), "deactivated in Claviger, so the key cannot protect")
        return problems
    }
}

extension KeySettings {
    /// These settings with a floor of at least this version.
    fileprivate func raised(to version: UInt32) -> KeySettings {
        var raised = self
        raised.floor = max(floor, version)
        if minimumEncryptionVersion != 0 {
            raised.minimumEncryptionVersion = max(minimumEncryptionVersion, raised.floor)
        }
        return raised
    }
}
