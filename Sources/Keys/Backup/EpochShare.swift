import Bytes
import Crypto
import FoundationEssentials
package import KeyCrypto
import Sovereignty

/// One custodian's share of an epoch key, sealed to that custodian or, once released, to one node.
package struct EpochShare: Codable, Hashable, Sendable {
    /// What the share is of. The seal covers all of it.
    package struct Label: Codable, Hashable, Sendable {
        package var format = 1
        package var cluster: String
        package var placement: String
        package var jurisdictions: [String]
        package var epoch: BackupManifest.Epoch
        /// Names the custodians and the threshold: only shares of one split fit together.
        package var split: String
        package var required: Int
        package var number: UInt8
        package var custodian: String
        /// Milliseconds since 1970.
        package var wipeAfter: Int64
    }

    package static let sizeLimit = 8192
    private static let suite = HPKE.Ciphersuite.XWingMLKEM768X25519_SHA256_AES_GCM_256
    private static let encapsulatedSize = 1120

    package let label: Label
    /// SHA-256 of the public key that it is sealed to.
    package let recipient: String
    /// HPKE's encapsulated key and ciphertext, in base64.
    private let sealed: String
    /// SHA-256 of the other fields, which shows damage without a key. Version 0.2 writes none, and ignores it.
    private var checksum: String?

    /// A share for each custodian of a backup. `publicKeys` are theirs, in the manifest's order.
    package static func issue(
        _ key: KeyCrypto.SharedSecret, of epoch: BackupManifest.Epoch, for manifest: BackupManifest,
        publicKeys: [[UInt8]], wipeAfter: Int64
    ) throws(BackupError) -> [EpochShare] {
        let split = Array(SHA256.hash(data: publicKeys.flatMap { $0 } + [UInt8(clamping: manifest.required)]))
        let values = try SecretSharing.split(key, into: publicKeys.count, required: manifest.required, context: split)
        return try zip(manifest.custodians, zip(publicKeys, values)).enumerated().map {
            place, part throws(BackupError) in
            let label = Label(
                cluster: manifest.cluster, placement: manifest.placement, jurisdictions: manifest.jurisdictions,
                epoch: epoch, split: Hexadecimal.encode(split.prefix(8)), required: manifest.required,
                number: UInt8(place + 1), custodian: part.0, wipeAfter: wipeAfter)
            return try EpochShare(part.1.1, label: label, to: part.1.0)
        }
    }

    private init(_ value: KeyCrypto.SharedSecret, label: Label, to publicKey: [UInt8]) throws(BackupError) {
        self.label = label
        recipient = BackupCipher.name(of: publicKey)
        sealed = try mapErrors(to: "a share cannot be sealed to this key") {
            guard publicKey.count == NodeKeys.publicKeySize else { throw KeyCrypto.CryptoError.deliveryRejected }
            var sender = try HPKE.Sender(
                recipientKey: XWingMLKEM768X25519.PublicKey(rawRepresentation: publicKey), ciphersuite: Self.suite,
                info: Data(Self.info(label)))
            let ciphertext = try value.withUnsafeBytes { try sender.seal($0.bindMemory(to: UInt8.self)) }
            return (sender.encapsulatedKey + ciphertext).base64EncodedString()
        }
        checksum = try computedChecksum()
    }

    /// Reads a share's file, or one line of a release.
    package init(file: [UInt8]) throws(BackupError) {
        guard file.count <= Self.sizeLimit, let share = try? JSONDecoder().decode(Self.self, from: Data(file)),
            share.label.format == 1, NameRules.isName(share.label.placement),
            share.label.jurisdictions.allSatisfy(NameRules.isJurisdiction),
            Hexadecimal.decode(share.label.epoch.checkValue)?.count == 16,
            Hexadecimal.decode(share.label.split)?.count == 8, Hexadecimal.decode(share.recipient)?.count == 32
        else { throw BackupError("this is no share of an epoch key") }
        self = share
    }

    /// False for damage that shows without the custodian's key.
    package var isWhole: Bool { sealedBytes != nil && (checksum == nil || checksum == (try? computedChecksum())) }

    /// One line of JSON.
    package func file() throws(BackupError) -> [UInt8] { try CanonicalJSON.encode(self) + [0x0a] }

    /// Its path below the location of shares.
    package var name: String {
        Self.folder(label.placement, recipient: recipient)
            + "\(label.epoch.number)-\(label.epoch.checkValue)-\(label.split)"
    }

    /// Where the shares of one custodian are.
    package static func folder(_ placement: String, recipient: String) -> String { "\(placement)/\(recipient)/" }

    /// The check value of the epoch key in a share's path. Nil for a path that has another form than `name`.
    package static func checkValue(inName name: String) -> String? {
        let parts = (name.split(separator: "/").last ?? "").split(separator: "-")
        guard parts.count == 3, UInt32(parts[0]) != nil, Hexadecimal.decode(String(parts[1]))?.count == 16 else {
            return nil
        }
        return String(parts[1])
    }

    /// The same share for a node, opened by a custodian's private key in PKCS #8.
    package func released(by key: KeyCrypto.SharedSecret, to node: [UInt8]) throws(BackupError) -> EpochShare {
        try EpochShare(value(by: key), label: label, to: node)
    }

    /// Whether a custodian's private key in PKCS #8 opens the share. What it opens is wiped at once.
    package func opens(by key: KeyCrypto.SharedSecret) -> Bool { (try? value(by: key)) != nil }

    private func value(by key: KeyCrypto.SharedSecret) throws(BackupError) -> KeyCrypto.SharedSecret {
        try open { encapsulated, ciphertext, info in
            let privateKey = try key.withUnsafeBytes {
                try XWingMLKEM768X25519.PrivateKey(
                    seedRepresentation: UnsafeRawBufferPointer(rebasing: $0.suffix(32)), publicKey: nil)
            }
            var opener = try HPKE.Recipient(
                privateKey: privateKey, ciphersuite: Self.suite, info: Data(info), encapsulatedKey: Data(encapsulated))
            var opened = try opener.open(ciphertext)
            defer { opened.resetBytes(in: opened.startIndex..<opened.endIndex) }
            return KeyCrypto.SharedSecret(try SecretBytes(count: opened.count) { $0.copyBytes(from: opened) })
        }
    }

    /// The key of an epoch from shares that were released to this node.
    package static func combine(
        _ shares: [EpochShare], to epoch: BackupManifest.Epoch, of manifest: BackupManifest, at node: NodeKeys
    ) throws(BackupError) -> KeyCrypto.SharedSecret {
        let own = shares.filter { $0.label.epoch == epoch }
        guard own.allSatisfy({ $0.recipient == BackupCipher.name(of: node.publicKey) }) else {
            throw BackupError(
                "a share was released to another node, to a former disk of this one, or not at all: its custodian "
                    + "runs `claviger custodian release` for this node")
        }
        let splits = Dictionary(grouping: own, by: \.label.split).values.map { split in
            Array(Dictionary(split.map { ($0.label.number, $0) }) { first, _ in first }.values)
        }
        guard let enough = splits.first(where: { $0.count >= $0[0].label.required }) else {
            throw BackupError(
                "epoch \(epoch.number) needs the shares of \(manifest.required) custodians, and has "
                    + "\(splits.map(\.count).max() ?? 0)")
        }
        let key = try SecretSharing.combine(
            enough.map { share throws(BackupError) in
                let value = try share.open {
                    KeyCrypto.SharedSecret(
                        try node.open(encapsulated: $0, ciphertext: $1, info: $2, associatedData: []))
                }
                return (share.label.number, value)
            })
        let check = try? KeyHierarchy(cluster: Hexadecimal.decode(manifest.cluster) ?? [])
            .checkValue(of: key.bytes, placement: manifest.placement, epoch: epoch.number)
        guard check == Hexadecimal.decode(epoch.checkValue) else {
            throw BackupError("the shares do not give the key of epoch \(epoch.number)")
        }
        return key
    }

    private func open(
        by opener: (_ encapsulated: [UInt8], _ ciphertext: [UInt8], _ info: [UInt8]) throws -> KeyCrypto.SharedSecret
    ) throws(BackupError) -> KeyCrypto.SharedSecret {
        try mapErrors(to: "share \(label.number) of epoch \(label.epoch.number) does not open: it was changed") {
            guard let bytes = sealedBytes else { throw KeyCrypto.CryptoError.deliveryRejected }
            return try opener(
                Array(bytes[..<Self.encapsulatedSize]), Array(bytes[Self.encapsulatedSize...]), Self.info(label))
        }
    }

    /// Nil unless `sealed` has the length of an encapsulated key, a share and a tag.
    private var sealedBytes: [UInt8]? {
        Data(base64Encoded: sealed).flatMap { $0.count == Self.encapsulatedSize + 48 ? Array($0) : nil }
    }

    private func computedChecksum() throws(BackupError) -> String {
        BackupCipher.name(of: try CanonicalJSON.encode(label) + Array(recipient.utf8) + Array(sealed.utf8))
    }

    private static func info(_ label: Label) throws(BackupError) -> [UInt8] {
        Array("claviger/epoch share/1".utf8) + SHA256.hash(data: try CanonicalJSON.encode(label))
    }
}
