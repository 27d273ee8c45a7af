package import KeyModel
package import ServiceCore

/// A caller with what its binding says of it.
package struct ObjectCaller: Sendable {
    let placement: PlacementName
    let tenant: TenantName
    /// Whether secret material may leave to this caller. If not, nothing that it makes is releasable.
    let receivesMaterial: Bool
    let context: RequestContext

    package init(placement: PlacementName, tenant: TenantName, receivesMaterial: Bool, context: RequestContext) {
        self.placement = placement
        self.tenant = tenant
        self.receivesMaterial = receivesMaterial
        self.context = context
    }
}

/// What a caller says of a new object.
package struct ObjectTemplate: Sendable {
    /// Whether the caller wants to be able to fetch the material.
    package enum Release: Sendable { case asBound, required, refused }

    package var usageMask: UsageMask
    package var attributes: [KeyAttribute]
    package var isActive: Bool
    package var release: Release
    /// Each of these requires the right of the change that it causes.
    package var dates = ObjectDates()
    /// A Name that a client's library gives to all its objects. The object does without it if another has it.
    package var defaultName: KeyAttribute?

    package init(
        usageMask: UsageMask, attributes: [KeyAttribute] = [], isActive: Bool = false, release: Release = .asBound
    ) {
        self.usageMask = usageMask
        self.attributes = attributes
        self.isActive = isActive
        self.release = release
    }

    var part: ObjectRecord.Part { ObjectRecord.Part(usageMask: usageMask, attributes: attributes) }
}

/// What a protocol makes of an AES key for its Re-key.
package struct ObjectReplacement: Sendable {
    let bits: Int
    let template: ObjectTemplate
    /// The dates that follow from those of the replaced key. They require no right, and the template's override them.
    let inheritedDates: ObjectDates
    /// The attribute that the replaced key gets.
    let link: KeyAttribute

    package init(bits: Int, template: ObjectTemplate, inheritedDates: ObjectDates, link: KeyAttribute) {
        self.bits = bits
        self.template = template
        self.inheritedDates = inheritedDates
        self.link = link
    }
}

/// The bytes of an object.
package enum ObjectContents: Sendable {
    case material([UInt8])
    case publicKey(pkcs1: [UInt8], subjectPublicKeyInfo: [UInt8])
}

/// Which objects a caller looks for.
package struct ObjectQuery: Sendable {
    /// A Name that every match has. The index then finds the only candidate.
    let name: [UInt8]?
    let offset: Int
    let limit: Int
    /// Whether the search goes on behind the page, in order to count all matches.
    let countsAll: Bool
    let matches: @Sendable (ManagedObject) -> Bool
    /// Whether `matches` reads `isFresh`, for which the usage of each key is looked up.
    package var readsFreshness = false

    package init(
        name: [UInt8]? = nil, offset: Int = 0, limit: Int = .max, countsAll: Bool = false,
        matches: @escaping @Sendable (ManagedObject) -> Bool = { _ in true }
    ) {
        self.name = name
        self.offset = max(offset, 0)
        self.limit = max(limit, 0)
        self.countsAll = countsAll
        self.matches = matches
    }
}

/// One page of matches.
package struct LocatedObjects: Sendable {
    /// The oldest first.
    package internal(set) var ids: [KeyID] = []
    /// All matches, if the query has asked for that. Otherwise it still tells none, one and several apart.
    package internal(set) var total = 0
}

/// How an object encrypts or decrypts. For an IV that is nil, an encryption draws one.
package enum ObjectCipher: Sendable {
    /// With the padding of PKCS #5.
    case cbc(iv: [UInt8]?)
    /// The ciphertext ends with the tag.
    case gcm(iv: [UInt8]?, associatedData: [UInt8])
    case oaep(hash: String)
}

/// A cipher with its input. An object's stored attributes can decide both.
package struct ObjectCipherInput: Sendable {
    package let cipher: ObjectCipher
    package let data: [UInt8]

    package init(_ cipher: ObjectCipher, data: [UInt8]) {
        self.cipher = cipher
        self.data = data
    }
}

/// A ciphertext, with its IV unless the caller has given that.
package struct ObjectCiphertext: Sendable {
    package let cipher: ObjectCipher
    package let bytes: [UInt8]
    package let drawnIV: [UInt8]?
}
