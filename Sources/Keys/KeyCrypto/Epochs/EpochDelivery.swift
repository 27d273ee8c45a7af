import Bytes

/// Carries an epoch key from one holder to another: HPKE in base mode (RFC 9180) with X-Wing, bound to who sends, who
/// receives and for which epoch. Both sides build the same value; a difference in any field makes the message
/// unreadable.
package struct EpochDelivery: Sendable, Hashable {
    package var cluster: [UInt8]
    package var placement: String
    package var epoch: UInt32
    package var sender: UInt64
    package var receiver: UInt64
    /// The receiver's X-Wing public key, as the directory has it.
    package var receiverPublicKey: [UInt8]
    /// Fingerprints of the certificates of the connection, as opaque bytes.
    package var senderCertificate: [UInt8]
    package var receiverCertificate: [UInt8]

    package init(
        cluster: [UInt8], placement: String, epoch: UInt32, sender: UInt64, receiver: UInt64,
        receiverPublicKey: [UInt8], senderCertificate: [UInt8], receiverCertificate: [UInt8]
    ) {
        self.cluster = cluster
        self.placement = placement
        self.epoch = epoch
        self.sender = sender
        self.receiver = receiver
        self.receiverPublicKey = receiverPublicKey
        self.senderCertificate = senderCertificate
        self.receiverCertificate = receiverCertificate
    }

    private static let magic: [UInt8] = Array("CLVD".utf8)
    private static let format: UInt8 = 1
    /// IANA HPKE KEM identifier of X-Wing.
    private static let kem: UInt16 = 0x647A

    /// Encrypts the epoch key to the receiver. Layout: `docs/reference/formats.md`.
    package func seal(_ epochKey: borrowing SecretBytes) throws(CryptoError) -> [UInt8] {
        let check = try EpochCheck.value(of: epochKey, cluster: cluster, placement: placement, epoch: epoch)
        let header = Self.header(check)
        return try header + RecipientKey.seal(epochKey, to: receiverPublicKey, info: info(), associatedData: header)
    }

    /// Decrypts a delivery to this node and proves that the key is the one its check value names. Every failure is
    /// `deliveryRejected`.
    package func open(_ message: [UInt8], keys: NodeKeys) throws(CryptoError) -> SecretBytes {
        guard keys.publicKey == receiverPublicKey, let parts = Self.parse(message) else { throw .deliveryRejected }
        let key = try keys.open(
            encapsulated: parts.encapsulated, ciphertext: parts.ciphertext, info: try info(),
            associatedData: Self.header(parts.check))
        guard key.count == KeyHierarchy.keySize else { throw .deliveryRejected }
        let check = try EpochCheck.value(of: key, cluster: cluster, placement: placement, epoch: epoch)
        guard ConstantTime.equals(check, parts.check) else { throw .deliveryRejected }
        return key
    }

    private static func header(_ check: [UInt8]) -> [UInt8] {
        magic + [format] + [UInt8](bigEndian: kem) + check
    }

    private static func parse(_ message: [UInt8]) -> (check: [UInt8], encapsulated: [UInt8], ciphertext: [UInt8])? {
        message.withRawBytes { bytes in
            var reader = ByteReader(bytes)
            guard reader.expect(magic), reader.integer(UInt8.self) == format, reader.integer(UInt16.self) == kem,
                let check = reader.take(KeyHierarchy.checkValueSize),
                let encapsulated = reader.take(RecipientKey.encapsulatedSize),
                let ciphertext = reader.take(KeyHierarchy.keySize + AES256GCM.tagSize), reader.isAtEnd
            else { return nil }
            return (check, encapsulated, ciphertext)
        }
    }

    /// HPKE's `info`: a label and every field of this value, the public key as its SHA-256.
    private func info() throws(CryptoError) -> [UInt8] {
        var bytes: [UInt8] = []
        try bytes.append(field: "claviger/epoch delivery/1".utf8)
        try bytes.append(field: cluster)
        try bytes.append(field: placement.utf8)
        bytes.append(bigEndian: epoch)
        bytes.append(bigEndian: sender)
        bytes.append(bigEndian: receiver)
        try bytes.append(field: SHA256Digest.hash(receiverPublicKey))
        try bytes.append(field: senderCertificate)
        try bytes.append(field: receiverCertificate)
        return bytes
    }
}
