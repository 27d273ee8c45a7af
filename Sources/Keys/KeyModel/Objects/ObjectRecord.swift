/// What a key has so that KMIP clients can see it. A key without it does not exist for them. From feature level
/// `managedObjects` on.
package struct ObjectRecord: Hashable, Sendable {
    /// What belongs to one object. A key pair is two objects.
    package struct Part: Hashable, Sendable {
        /// Fixed at creation.
        package let usageMask: UsageMask
        package var attributes: [KeyAttribute]
        /// When the attributes were last changed, in milliseconds since 1970. It is zero until then.
        package var changedAt: Int64 = 0

        package init(usageMask: UsageMask, attributes: [KeyAttribute] = []) {
            self.usageMask = usageMask
            self.attributes = attributes
        }

        mutating func replaceAttributes(by attributes: [KeyAttribute], now: Int64) {
            guard attributes != self.attributes else { return }
            self.attributes = attributes
            changedAt = now
        }
    }

    /// Orders objects by their creation, also within one millisecond. Apply sets it.
    package var ordinal: UInt64 = 0
    /// The symmetric key, the secret, or the private half of a pair.
    package var main: Part
    /// Nil unless the key is a pair.
    package var publicHalf: Part?
    /// Nil unless the key is a secret.
    package var secretFormat: SecretFormat?
    /// This and what follows from feature level `objectProfiles` on.
    package var dates = ObjectDates()
    /// Nil unless a KMIP client has revoked the key.
    package var revocation: ObjectRevocation?

    package init(_ main: Part, publicHalf: Part? = nil, secretFormat: SecretFormat? = nil) {
        self.main = main
        self.publicHalf = publicHalf
        self.secretFormat = secretFormat
    }

    /// The record of a raw key that another protocol has made.
    init(ofKeyNamed name: KeyName) {
        self.init(Part(usageMask: [.encrypt, .decrypt], attributes: [KeyAttribute(objectName: name.key)]))
    }

    /// The attributes of both halves.
    package var allAttributes: [KeyAttribute] { main.attributes + (publicHalf?.attributes ?? []) }

    /// The lowest feature level whose programs all understand the record.
    package var featureLevel: UInt32 {
        let isPlain = dates.isEmpty && revocation == nil && secretFormat?.kind ?? .secretData == .secretData
        return isPlain ? FeatureLevel.managedObjects : FeatureLevel.objectProfiles
    }

    /// Throws unless a key of this specification can have the record.
    func validate(for specification: KeySpecification) throws(Refusal) {
        let attributes = allAttributes
        let size = attributes.reduce(0) { $0 + $1.name.utf8.count + $1.value.count }
        guard attributes.count <= KeyAttribute.maximumCount, size <= KeyAttribute.maximumBytes else {
            throw Refusal(.tooManyAttributes, .count(KeyAttribute.maximumCount), .count(KeyAttribute.maximumBytes))
        }
        guard main.attributes.areWellFormed, publicHalf?.attributes.areWellFormed ?? true else {
            throw Refusal(.malformedAttributes)
        }
        guard dates.all.allSatisfy({ Milliseconds.isDate($0.date) }) else { throw Refusal(.objectDateOutOfRange) }
        guard revocation?.isWellFormed ?? true else { throw Refusal(.malformedAttributes) }
        let algorithm = specification.algorithm
        let isPair = algorithm.rsaBits != nil && specification.purpose != .keyImport
        let fitsAlgorithm = publicHalf == nil ? algorithm.isRaw : isPair
        guard fitsAlgorithm, (secretFormat != nil) == (algorithm == .secret) else {
            throw Refusal(.objectDoesNotFitKey, .name(algorithm.rawValue))
        }
    }

    /// Throws what apply would. A command that is too large for the log must not be proposed.
    package func check(for specification: KeySpecification) throws(KMSError) {
        do { try validate(for: specification) } catch { throw KMSError(error) }
    }
}

/// The uses that an object allows, with the bits of KMIP's Cryptographic Usage Mask. Further bits are only kept.
package struct UsageMask: OptionSet, Hashable, Sendable {
    package let rawValue: UInt32

    package init(rawValue: UInt32) { self.rawValue = rawValue }

    package static let sign = UsageMask(rawValue: 1 << 0)
    package static let verify = UsageMask(rawValue: 1 << 1)
    package static let encrypt = UsageMask(rawValue: 1 << 2)
    package static let decrypt = UsageMask(rawValue: 1 << 3)
    package static let wrapKey = UsageMask(rawValue: 1 << 4)
    package static let unwrapKey = UsageMask(rawValue: 1 << 5)
    package static let generateMac = UsageMask(rawValue: 1 << 7)
    package static let verifyMac = UsageMask(rawValue: 1 << 8)

    /// The uses that protect new data.
    package static let protecting: UsageMask = [.sign, .encrypt, .wrapKey, .generateMac]
    /// The uses that open or check what was protected.
    package static let processing: UsageMask = [.verify, .decrypt, .unwrapKey, .verifyMac]
}

/// Why a KMIP client has revoked a key.
package struct ObjectRevocation: Hashable, Sendable {
    /// The most bytes of `message`.
    package static let maximumMessageBytes = 1024

    /// KMIP's Revocation Reason Code. It is only kept.
    package let code: UInt32
    package let message: String
    /// When the key was first believed to be compromised, in milliseconds since 1970. Nil if the client has not said.
    package let occurredAt: Int64?

    package init(code: UInt32, message: String = "", occurredAt: Int64? = nil) {
        self.code = code
        self.message = message
        self.occurredAt = occurredAt
    }

    var isWellFormed: Bool { message.utf8.count <= Self.maximumMessageBytes && Milliseconds.isDate(occurredAt ?? 0) }
}

/// How a client has described its secret. The numbers are KMIP's, and are only kept.
package struct SecretFormat: Hashable, Sendable {
    /// The types of KMIP's objects that are only bytes. The raw values stand in rows.
    package enum Kind: UInt32, Hashable, Sendable {
        case secretData, opaqueObject, template
        /// A Symmetric Key in the format Opaque whose bytes are no AES key.
        case opaqueKey
    }

    package let kind: Kind
    package let type: UInt32
    package let keyFormat: UInt32

    package init(_ kind: Kind = .secretData, type: UInt32, keyFormat: UInt32) {
        self.kind = kind
        self.type = type
        self.keyFormat = keyFormat
    }
}

extension Key {
    /// The version whose state the key's objects have. Nil if the key has no record, if it is destroyed or scheduled
    /// for that, and if a restore has brought back what a client had destroyed.
    var objectVersion: KeyVersion? {
        guard object != nil else { return nil }
        let remaining = versions.filter { !$0.state.isEnding && $0.state != .suspended }
        return remaining.first { $0.number == primary } ?? remaining.last
    }

    /// Whether KMIP clients can find the key.
    package var isPresentObject: Bool { objectVersion != nil }

    /// The Names that no other object of the tenant can have. A key that clients cannot find holds none.
    package var heldNames: [ObjectName] {
        guard let object, isPresentObject else { return [] }
        return object.allAttributes.filter(\.isObjectName).map { ObjectName($0.value, of: tenant) }
    }
}
