import KeyModel
import KeyOperations
import TTLV

/// What Re-key asks for: a new AES key with the attributes of another, and with those of the request over them.
struct RekeyRequest: Sendable {
    /// These describe the material of one key.
    private static let uncopiedTags: [TTLVTag] = [
        .activationDate, .fresh, .originalCreationDate, .randomNumberGenerator, .keyValueLocation,
    ]

    /// The seconds from now until the replacement becomes active.
    private let offset: UInt32?
    private let own: [Attribute]
    private let version: KMIPVersion
    /// Seconds since 1970.
    private let now: Int64

    init(_ payload: TTLVItem, in version: KMIPVersion, now: Int64) throws {
        // PyKMIP's client sends the Template-Attribute of KMIP 1.4 in 2.0 too.
        let form = try payload.optional(.templateAttribute) == nil ? version : min(version, .v14)
        try NewObject.allow([.uniqueIdentifier, .offset, Template.Field.object.tag(in: form)], in: payload)
        offset = try payload.optional(.offset)?.interval()
        own = try Template.Field.object.attributes(of: payload, in: form)
        self.version = version
        self.now = now
        _ = try Template(own, for: .symmetricKey, .generated, in: version, now: now)
        guard offset == nil || !setsActivationDate else {
            throw KMIPFailure(.invalidField, "the request has both Offset and Activation Date: leave out one of them")
        }
    }

    private var setsActivationDate: Bool { own.contains { $0.name.tag == .activationDate } }

    /// The key with the given id that takes the place of `object`.
    func replacement(of object: ManagedObject, id: KeyID, for caller: KMIPCaller) throws -> ObjectReplacement {
        guard object.kind == .symmetricKey, let bits = object.bits else {
            throw KMIPFailure(.illegalOperation, inVersion2: .invalidObjectType, "only an AES key can be re-keyed")
        }
        guard !object.attributes.contains(where: { Attribute($0)?.isLink(.replacementObjectLink) == true }) else {
            throw KMIPFailure(
                .illegalOperation, "the key has been replaced already: re-key the one that its Link names")
        }
        let template = try Template(own, for: .symmetricKey, .generated, in: version, now: now)
        if template.algorithm != nil { try template.requireAlgorithm(.aes, named: "AES") }
        var settings = template.settings(defaultMask: object.usageMask, for: caller)
        settings.attributes = attributes(of: object, with: settings.attributes)
        settings.attributes.add(try Attribute.link(.replacedObjectLink, to: object.id).stored(from: version))

        let activation = object.instances(of: AttributeName(.activationDate), in: version).first
        var inherited = object.dates
        if let offset {
            let start = (now + Int64(offset)) * 1000
            // Without an Activation Date there is nothing by which the other dates could move.
            let shift = (try? activation?.milliseconds()).map { start - $0 } ?? 0
            // A date that moves is the request's own, and so needs its right.
            for (kind, date) in object.dates.all where kind != .activation && shift != 0 && settings.dates[kind] == nil
            {
                settings.dates[kind] = min(max(date + shift, 0), Milliseconds.latest)
            }
            inherited.activation = nil
            if offset == 0 { settings.isActive = true } else { settings.dates.activation = start }
        } else if setsActivationDate {
            inherited.activation = nil
        } else if let activation, object.activatedAt != nil {
            inherited.activation = nil
            settings.isActive = true
            settings.attributes.add(try activation.stored(from: version))
        }
        let hasEnded = [ObjectDates.Kind.protectStop, .deactivation].contains {
            settings.dates[$0] == nil && inherited.hasCome($0, at: now * 1000)
        }
        guard !hasEnded else {
            throw KMIPFailure(
                .illegalOperation,
                "the replacement would inherit a date that has ended the key's use: give an Offset, or new dates")
        }
        return ObjectReplacement(
            bits: template.bits ?? bits, template: settings, inheritedDates: inherited,
            link: try Attribute.link(.replacementObjectLink, to: id).stored(from: version))
    }

    /// The key's stored attributes, also those that this version lacks, with the ones of the request.
    private func attributes(of object: ManagedObject, with given: [KeyAttribute]) -> [KeyAttribute] {
        var all = object.attributes.filter { stored in
            let name = AttributeName(stored.name)
            if case .stored(isSingle: true) = name.rule(in: version), given.contains(where: { $0.isNamed(name) }) {
                return false
            }
            return !Self.uncopiedTags.contains { $0 == name.tag }
                && Attribute(stored)?.isLink(.replacedObjectLink) != true
        }
        for new in given where !all.contains(where: { $0.isNamed(AttributeName(new.name)) && $0.value == new.value }) {
            all.add(new)
        }
        return all
    }
}
