/// The kind of a managed object.
package enum KMIPObjectType: UInt32, KMIPEnumeration {
    case certificate = 0x01
    case symmetricKey, publicKey, privateKey, splitKey, template, secretData, opaqueObject, pgpKey, certificateRequest

    package static let tag = TTLVTag.objectType

    package var introduced: KMIPVersion {
        switch rawValue {
        case ...0x08: .v10
        case 0x09: .v12
        default: .v20
        }
    }
}

/// Where an object is in its lifecycle.
package enum KMIPState: UInt32, KMIPEnumeration {
    case preActive = 0x01
    case active, deactivated, compromised, destroyed, destroyedCompromised

    package static let tag = TTLVTag.state
}

/// Why an object is revoked.
package enum KMIPRevocationReason: UInt32, KMIPEnumeration {
    case unspecified = 0x01
    case keyCompromise, caCompromise, affiliationChanged, superseded, cessationOfOperation, privilegeWithdrawn

    package static let tag = TTLVTag.revocationReasonCode
}

/// How the material in a Key Block is encoded.
package enum KMIPKeyFormat: UInt32, KMIPEnumeration {
    case raw = 0x01
    case opaque, pkcs1, pkcs8, x509, ecPrivateKey, transparentSymmetricKey, transparentDSAPrivateKey
    case transparentDSAPublicKey, transparentRSAPrivateKey, transparentRSAPublicKey, transparentDHPrivateKey
    case transparentDHPublicKey, transparentECDSAPrivateKey, transparentECDSAPublicKey
    case transparentECDHPrivateKey = 0x10
    case transparentECDHPublicKey, transparentECMQVPrivateKey, transparentECMQVPublicKey, transparentECPrivateKey
    case transparentECPublicKey, pkcs12

    package static let tag = TTLVTag.keyFormatType

    package var introduced: KMIPVersion {
        switch rawValue {
        case ...0x13: .v10
        case ...0x15: .v13
        default: .v14
        }
    }
}

/// What Secret Data holds.
package enum KMIPSecretDataType: UInt32, KMIPEnumeration {
    case password = 0x01
    case seed

    package static let tag = TTLVTag.secretDataType
}

/// How a Name is to be read.
package enum KMIPNameType: UInt32, KMIPEnumeration {
    case uninterpretedTextString = 0x01
    case uri

    package static let tag = TTLVTag.nameType
}

/// How a linked object relates to the one that has the Link.
package enum KMIPLinkType: UInt32, KMIPEnumeration {
    case certificateLink = 0x101
    case publicKeyLink, privateKeyLink, derivationBaseObjectLink, derivedKeyLink, replacementObjectLink
    case replacedObjectLink, parentLink, childLink, previousLink, nextLink, pkcs12CertificateLink, pkcs12PasswordLink
    case wrappingKeyLink

    package static let tag = TTLVTag.linkType

    package var introduced: KMIPVersion {
        switch rawValue {
        case ...0x107: .v10
        case ...0x10B: .v12
        case ...0x10D: .v14
        default: .v20
        }
    }
}
