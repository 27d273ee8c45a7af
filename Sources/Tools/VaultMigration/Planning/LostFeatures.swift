import KeyCrypto
import KeyModel

/// What the source can do with a key that moves, and Claviger cannot.
///
/// The source does not say which features its clients use, so every run names all that the key has.
struct LostFeatures {
    /// The bytes by which Claviger's header exceeds Vault's nonce, without the name of the placement.
    private static let extraHeaderBytes = 80

    let key: SourceKey
    let type: KeyType
    /// Whether an RSA key encrypts in Claviger.
    let encrypts: Bool
    let placement: String

    var problems: [Problem] { ofEveryKey + ofType + ofSettings }

    private var ofEveryKey: [Problem] {
        [
            Problem(.plaintextExport, "export/ and byok-export/ give out no secret material of its keys"),
            Problem(
                .requestLimits,
                "a plaintext has at most 1 MiB, context and associated_data have 8 KiB together, and a batch has "
                    + "1,000 items"),
        ]
    }

    private var ofType: [Problem] {
        let hashes = "it neither makes nor verifies signatures with sha1, sha2-224 or sha3"
        switch type {
        case .aes256:
            // Base64 has four characters for each three bytes that are begun.
            let characters = (Self.extraHeaderBytes + placement.utf8.count + 2) / 3 * 4
            let detail = "new ciphertexts of AES keys are up to \(characters) characters longer than the source's"
            return [Problem(.longerCiphertexts, detail)]
        case .rsa where encrypts:
            return [
                Problem(.rsaForEncrypting, "it will encrypt and decrypt, and neither sign nor verify"),
                Problem(.rsaPadding, "its ciphertexts with the padding PKCS #1 v1.5 (pkcs1v15) do not open"),
            ]
        case .rsa:
            return [
                Problem(
                    .rsaForSigning,
                    "it will sign and verify, and not encrypt: no ciphertext opens, of OAEP or of PKCS #1 v1.5"
                ),
                Problem(
                    .signatureOptions, "\(hashes), or with the hash none; salt_length=auto signs with a shorter salt"),
                Self.certificates,
            ]
        case .ellipticCurve:
            return [
                Problem(.signatureOptions, hashes), Self.certificates,
                Problem(.keyAgreement, "it agrees on no keys, as with OpenBao's derive-key"),
            ]
        case .ed25519:
            let detail = "it has neither Ed25519ph nor a signature_context, as Vault Enterprise has them"
            return [Problem(.signatureOptions, detail), Self.certificates]
        case .postQuantum:
            return [Problem(.signatureOptions, "it signs whole messages only: neither prehashed nor with a context")]
        default: return []
        }
    }

    private static let certificates = Problem(.certificates, "it has neither csr nor set-certificate")

    private var ofSettings: [Problem] {
        var problems: [Problem] = []
        let oldest = max(key.settings.floor, key.settings.minimumEncryptionVersion)
        if case .hmac = type {
            let longest = TransitSettings.macKeySizes.upperBound
            if key.size > longest {
                problems.append(Problem(.macKeySize, "its new versions have \(longest) bytes, and not \(key.size)"))
            }
        } else if oldest < key.latestVersion {
            problems.add(
                .olderVersions, versions: Array(oldest..<key.latestVersion),
                "key_version no longer selects them to encrypt or to sign")
        }
        problems.add(.certificates, versions: key.certifiedVersions, "the certificate_chain does not move")
        if key.allowsPlaintextBackup {
            problems.append(Problem(.plaintextBackup, "allow_plaintext_backup does not move"))
        }
        if key.isImported {
            problems.append(Problem(.importedVersions, "it takes no import_version, and any rotation is allowed"))
        }
        return problems
    }
}
