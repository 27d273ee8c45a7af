import KeyModel
import TTLV

/// The attributes for a client that names none. PyKMIP's client fails on the whole answer if it cannot parse one of
/// them, so those are given only by name.
extension ManagedObject {
    private static let listedTags: [TTLVTag] = [
        .uniqueIdentifier, .objectType, .cryptographicAlgorithm, .cryptographicLength, .cryptographicUsageMask, .state,
        .initialDate, .activationDate, .processStartDate, .protectStopDate, .deactivationDate,
        .compromiseOccurrenceDate, .compromiseDate, .lastChangeDate, .sensitive, .fresh, .leaseTime,
    ]
    /// PyKMIP's client fails on these in KMIP 2.0.
    private static let tagsListedInVersion1: [TTLVTag] = [.originalCreationDate, .alwaysSensitive, .neverExtractable]
    /// PyKMIP's client can neither read nor set these, so an object that has one is another client's.
    private static let tagsOfOtherClients: [TTLVTag] = [.alternativeName, .keyValueLocation, .description, .comment]
    /// PyKMIP's client fails on these in every version.
    private static let unlistedTags: [TTLVTag] =
        tagsOfOtherClients + [.link, .extractable, .randomNumberGenerator, .revocationReason]

    /// PyKMIP's client fails on the Digest of KMIP 1.0, which has no Key Format Type.
    static func listsDigest(in version: KMIPVersion) -> Bool { version > .v10 }

    /// What Get Attributes gives without names. PyKMIP's client sends one item in each message, so it never reaches an
    /// object through the ID placeholder. Tape libraries do, and their profile expects all attributes.
    func listedAttributes(in version: KMIPVersion, throughPlaceholder: Bool) -> [Attribute] {
        parsableAttributes(in: version) + (throughPlaceholder ? attributesOfOtherClient(in: version) : [])
    }

    private func parsableAttributes(in version: KMIPVersion) -> [Attribute] {
        var tags = Self.listedTags
        if Self.listsDigest(in: version) { tags.append(.digest) }
        if version < .v20 { tags += Self.tagsListedInVersion1 }
        let hidden = Self.unlistedTags + Self.tagsListedInVersion1 + [.template]
        var names = tags.map { AttributeName($0) }
        for name in attributes.map({ AttributeName($0.name) }) where !names.contains(name) {
            if !hidden.contains(where: { $0 == name.tag }) { names.append(name) }
        }
        return names.flatMap { instances(of: $0, in: version) }.filter { !$0.hasNewerParameters }
    }

    /// What Get Attribute List gives. Users of PyKMIP pass that list to Get Attributes, so it is complete only for an
    /// object of another client.
    func attributeNames(in version: KMIPVersion) -> [AttributeName] {
        let found = parsableAttributes(in: version) + attributesOfOtherClient(in: version)
        var seen: Set<AttributeName> = []
        return found.map(\.name).filter { seen.insert($0).inserted }
    }

    /// What PyKMIP's client cannot parse, if the object has an attribute which that client cannot have set.
    private func attributesOfOtherClient(in version: KMIPVersion) -> [Attribute] {
        let has = { (tag: TTLVTag) in instances(of: AttributeName(tag), in: version) }
        let parameters = has(.cryptographicParameters).filter(\.hasNewerParameters)
        guard !parameters.isEmpty || !Self.tagsOfOtherClients.flatMap(has).isEmpty else { return [] }
        return Self.unlistedTags.flatMap(has) + parameters
    }
}

extension Attribute {
    /// PyKMIP's client knows only the fields that Cryptographic Parameters had in KMIP 1.2.
    fileprivate var hasNewerParameters: Bool {
        guard name.tag == .cryptographicParameters, case .structure(let fields) = value else { return false }
        return fields.contains { !$0.tag.exists(in: .v12) }
    }
}
