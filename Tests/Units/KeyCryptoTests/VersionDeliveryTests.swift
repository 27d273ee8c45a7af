import KeyCrypto
import Testing

@Suite("Delivery of key versions to partners")
struct VersionDeliveryTests {
    let recipient: RecipientKey
    let delivery = VersionDelivery(ownerCluster: [1], subscriberCluster: [2], keyID: [3], version: 4)

    init() throws { recipient = try RecipientKey() }

    @Test("Material of every size arrives as it was sent", arguments: [1, 32, KeyType.encodingLimit])
    func roundTrip(size: Int) throws {
        var random = TestRandom(state: 1)
        let material = random.bytes(size)
        let message = try delivery.seal(shared(material), to: recipient.publicKey)
        #expect(try delivery.open(message, with: recipient).revealed() == material)
    }

    @Test(
        "A message opens for no other federation, key or version",
        arguments: [
            VersionDelivery(ownerCluster: [9], subscriberCluster: [2], keyID: [3], version: 4),
            VersionDelivery(ownerCluster: [1], subscriberCluster: [9], keyID: [3], version: 4),
            VersionDelivery(ownerCluster: [2], subscriberCluster: [1], keyID: [3], version: 4),
            VersionDelivery(ownerCluster: [1, 2], subscriberCluster: [], keyID: [3], version: 4),
            VersionDelivery(ownerCluster: [1], subscriberCluster: [2], keyID: [9], version: 4),
            VersionDelivery(ownerCluster: [1], subscriberCluster: [2], keyID: [3], version: 9),
        ])
    func binding(other: VersionDelivery) throws {
        let message = try delivery.seal(shared([7]), to: recipient.publicKey)
        let error = failure { try other.open(message, with: recipient) }
        #expect(error == .deliveryRejected)
    }

    @Test("The key of another pull opens nothing, and neither does a message of another length")
    func wrongRecipientOrLength() throws {
        let message = try delivery.seal(shared(Array(0..<32)), to: recipient.publicKey)
        let stranger = failure { try delivery.open(message, with: RecipientKey()) }
        #expect(stranger == .deliveryRejected)
        for bytes in [[], Array(message.prefix(1120)), Array(message.dropLast()), message + [0]] {
            let error = failure { try delivery.open(bytes, with: recipient) }
            #expect(error == .deliveryRejected)
        }
    }

    @Test("Nothing is sealed to bytes that are no public key", arguments: [0, 32, RecipientKey.publicKeySize])
    func unfitRecipient(size: Int) throws {
        let error = failure { try delivery.seal(shared([7]), to: Array(repeating: 0xFF, count: size)) }
        #expect(error == .invalidInput("receiver public key"))
    }
}
