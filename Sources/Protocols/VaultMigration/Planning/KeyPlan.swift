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
        if !candidate.encrypts { problems.append(Problem(.rsaForSigning, "it will sign and verify, and not encrypt")) }
    }

    private mutating func planUpdate(of here: Claviger_V1_TransitKey, from candidate: Candidate) throws {
        let key = candidate.key
        origin = try Origin(Array(here.origin), requiring: candidate.source)
        purpose = here.purpose
        let moved = here.versions.filter(\.fromVault)
        let lastMoved = moved.last?.number ?? 0
        let hasOtherMaterial = moved.contains { version in
            guard !version.fingerprint.isEmpty, let given = candidate.fingerprints[version.number] else { return false }
            return !version.fingerprint.elementsEqual(given)
        }
        guard !hasOtherMaterial, here.algorithm == algorithm, here.derived == key.isDerived else {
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
        let trimmed = moved.filter { !$0.destroyed && $0.number < key.oldestVersion }
        problems.add(.goneAtSource, versions: trimmed.map(\.number), "trimmed at the source, and still in Claviger")
        let lost = moved.filter { $0.destroyed && $0.number >= key.settings.floor }
        problems.add(.goneHere, versions: lost.map(\.number), "usable at the source, and destroyed in Claviger")
        try planSettings(key.settings, of: here)
    }

    private mutating func planSettings(_ given: KeySettings, of here: Claviger_V1_TransitKey) throws {
        var wanted = given
        // A floor that the source has lowered cannot reach versions that have arrived as destroyed.
        wanted.floor = max(given.floor, here.versions.first { !$0.destroyed }?.number ?? 0)
        if wanted.minimumEncryptionVersion != 0 {
            wanted.minimumEncryptionVersion = max(wanted.minimumEncryptionVersion, wanted.floor)
        }
        let present = KeySettings(
            floor: max(1, here.settings.minDecryptionVersion),
            minimumEncryptionVersion: here.settings.minEncryptionVersion, allowsDeletion: here.settings.deletionAllowed)
        let digest = try Digest(of: wanted)
        switch Change(source: digest, here: try Digest(of: present), lastRun: origin.settings) {
        case .neither: origin.settings = digest
        case .atSource: settings = wanted
        case .here: problems.append(Problem(.changedHere, "its settings were changed in Claviger"))
        case .onBothSides: throw Problem(.changedOnBothSides, "both sides have changed its settings")
        }
    }
}
