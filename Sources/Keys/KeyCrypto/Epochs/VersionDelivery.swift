import Bytes

/// Carries a key version from its owner to a partner, encrypted to the public key of one pull. Both sides build the
/// same value, and a difference in any field makes the message unreadable. `docs/reference/formats.md` has the layout.
package struct VersionDelivery: Sendable, Hashable {
    private let ownerCluster: [UInt8]
    private let subscriberCluster: [UInt8]
    private let keyID: [UInt8]
    private let version: UInt32

    package init(ownerCluster: [UInt8], subscriberCluster: [UInt8], keyID: [UInt8], version: UInt32) {
        self.ownerCluster = ownerCluster
        self.subscriberCluster = subscriberCluster
        self.keyID = keyID
        self.version = version
    }

    /// Throws `invalidInput` unless the recipient is a public key of X-Wing.
    package func seal(_ material: SharedSecret, to recipient: [UInt8]) throws(CryptoError) -> [UInt8] {
        try RecipientKey.seal(material.bytes, to: recipient, info: info(), associatedData: [])
    }

    /// Every reason to refuse the message is `deliveryRejected`.
    package func open(_ message: [UInt8], with recipient: RecipientKey) throws(CryptoError) -> SharedSecret {
        let head = RecipientKey.encapsulatedSize
        let materialSize = message.count - head - AES256GCM.tagSize
        guard (1...KeyType.encodingLimit).contains(materialSize) else { throw .deliveryRejected }
        return SharedSecret(
            try recipient.open(
                encapsulated: Array(message[..<head]), ciphertext: Array(message[head...]), info: info(),
                associatedData: []))
    }

    private func info() throws(CryptoError) -> [UInt8] {
        var bytes: [UInt8] = []
        try bytes.append(field: "claviger/version delivery/1".utf8)
        try bytes.append(field: ownerCluster)
        try bytes.append(field: subscriberCluster)
        try bytes.append(field: keyID)
        bytes.append(bigEndian: version)
        return bytes
    }
}
