import TTLV

/// The identifiers that earlier items of a message have produced, for items that name no object themselves.
struct BatchIdentifiers: Sendable {
    /// The values of the Unique Identifier enumeration of KMIP 2.0 that name a supported operation.
    private enum Source: UInt32 {
        case placeholder = 0x01
        case create = 0x03
        case createKeyPair, privateKey, publicKey
        case locate = 0x0B
        case register, rekey
    }

    private var latest: [Source: String] = [:]
    /// Every identifier in the answers so far, in their order.
    private var answered: [String] = []

    /// Takes note of an item's answer. `payload` is empty after a failure, which empties the ID placeholder too: with
    /// Continue, the next item would otherwise work on an object that it does not mean.
    mutating func note(_ payload: [TTLVItem], of operation: KMIPOperation, isUnambiguous: Bool) {
        let tags: [TTLVTag] = [.uniqueIdentifier, .privateKeyUniqueIdentifier, .publicKeyUniqueIdentifier]
        let ids = payload.filter { tags.contains($0.tag) }.compactMap { try? $0.text() }
        answered += ids
        let sources: [Source]
        switch operation {
        case .create: sources = [.create]
        case .register: sources = [.register]
        case .locate: sources = [.locate]
        case .rekey: sources = [.rekey]
        case .check where ids.isEmpty: sources = []
        case .createKeyPair:
            sources = [.createKeyPair, .privateKey]
            latest[.publicKey] = ids.last
        // These are not supported, and would have replaced or emptied the placeholder.
        case .rekeyKeyPair, .deriveKey, .certify, .recertify, .recover, .createSplitKey, .joinSplitKey, .import:
            sources = []
        default: return
        }
        for source in sources + [.placeholder] { latest[source] = isUnambiguous ? ids.first : nil }
    }

    /// The object that an item means with its Unique Identifier, or without one.
    func resolve(_ field: TTLVItem?, in version: KMIPVersion) throws -> String {
        let id: String?
        switch field?.value {
        case nil: id = latest[.placeholder]
        case .enumeration(let number) where version >= .v20: id = Source(rawValue: number).flatMap { latest[$0] }
        case .integer(let position) where version >= .v20:
            let index = position < 0 ? answered.count + Int(position) : Int(position)
            id = answered.indices.contains(index) ? answered[index] : nil
        default: id = try field?.text()
        }
        guard let id else {
            throw KMIPFailure(
                .itemNotFound, "the item names no object, and no earlier item of its message has left exactly one")
        }
        return id
    }
}
