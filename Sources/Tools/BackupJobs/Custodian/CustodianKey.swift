import Backup
package import KeyCrypto

/// A custodian's X-Wing key.
package struct CustodianKey {
    package let publicKey: [UInt8]
    /// PKCS #8 in DER. Nil if only the public key is known.
    package let secret: SharedSecret?

    package init(publicKey: [UInt8], secret: SharedSecret?) {
        self.publicKey = publicKey
        self.secret = secret
    }

    /// Names the custodian's folder.
    package var fingerprint: String { BackupCipher.name(of: publicKey) }
}
