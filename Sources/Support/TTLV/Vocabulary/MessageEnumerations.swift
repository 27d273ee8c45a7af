/// What a batch item asks for.
package enum KMIPOperation: UInt32, KMIPEnumeration {
    case create = 0x01
    case createKeyPair, register, rekey, deriveKey, certify, recertify, locate, check, get, getAttributes
    case getAttributeList, addAttribute, modifyAttribute, deleteAttribute
    case obtainLease = 0x10
    case getUsageAllocation, activate, revoke, destroy, archive, recover, validate, query, cancel, poll, notify, put
    case rekeyKeyPair, discoverVersions, encrypt
    case decrypt = 0x20
    case sign, signatureVerify, mac, macVerify, rngRetrieve, rngSeed, hash, createSplitKey, joinSplitKey, `import`
    case export, log, login, logout, delegatedLogin
    case adjustAttribute = 0x30
    case setAttribute, setEndpointRole, pkcs11, interop, reprovision

    package static let tag = TTLVTag.operation

    package var introduced: KMIPVersion {
        switch rawValue {
        case ...0x1C: .v10
        case ...0x1E: .v11
        case ...0x29: .v12
        case ...0x2B: .v14
        default: .v20
        }
    }
}

/// Whether a batch item has succeeded.
package enum KMIPResultStatus: UInt32, KMIPEnumeration {
    case success = 0x00
    case operationFailed, operationPending, operationUndone

    package static let tag = TTLVTag.resultStatus
}

/// Why a batch item has failed.
package enum KMIPResultReason: UInt32, KMIPEnumeration {
    case itemNotFound = 0x01
    case responseTooLarge, authenticationNotSuccessful, invalidMessage, operationNotSupported, missingData
    case invalidField, featureNotSupported, operationCanceledByRequester, cryptographicFailure, illegalOperation
    case permissionDenied, objectArchived, indexOutOfBounds, applicationNamespaceNotSupported
    case keyFormatTypeNotSupported = 0x10
    case keyCompressionTypeNotSupported, encodingOptionError, keyValueNotPresent, attestationRequired
    case attestationFailed, sensitive, notExtractable, objectAlreadyExists, invalidTicket, usageLimitExceeded
    case numericRange, invalidDataType, readOnlyAttribute, multiValuedAttribute, unsupportedAttribute
    case attributeInstanceNotFound = 0x20
    case attributeNotFound, attributeReadOnly, attributeSingleValued, badCryptographicParameters, badPassword
    case codecError
    case illegalObjectType = 0x28
    case incompatibleCryptographicUsageMask, internalServerError, invalidAsynchronousCorrelationValue
    case invalidAttribute, invalidAttributeValue, invalidCorrelationValue, invalidCSR
    case invalidObjectType = 0x30
    case keyWrapTypeNotSupported = 0x32
    case missingInitializationVector = 0x34
    case nonUniqueNameAttribute, objectDestroyed, objectNotFound
    case notAuthorised = 0x39
    case serverLimitExceeded, unknownEnumeration, unknownMessageExtension, unknownTag
    case unsupportedCryptographicParameters, unsupportedProtocolVersion
    case wrappingObjectArchived = 0x40
    case wrappingObjectDestroyed, wrappingObjectNotFound, wrongKeyLifecycleState, protectionStorageUnavailable
    case pkcs11CodecError, pkcs11InvalidFunction, pkcs11InvalidInterface
    case generalFailure = 0x100

    package static let tag = TTLVTag.resultReason

    package var introduced: KMIPVersion {
        switch rawValue {
        case ...0x11, 0x100: .v10
        case 0x12: .v11
        case ...0x15: .v12
        case ...0x18: .v14
        default: .v20
        }
    }
}

/// What a server does with a batch after an item has failed.
package enum KMIPBatchErrorOption: UInt32, KMIPEnumeration {
    case `continue` = 0x01
    case stop, undo

    package static let tag = TTLVTag.batchErrorContinuationOption
}

/// What Query asks about.
package enum KMIPQueryFunction: UInt32, KMIPEnumeration {
    case operations = 0x01
    case objects, serverInformation, applicationNamespaces, extensionList, extensionMap, attestationTypes, rngs
    case validations, profiles, capabilities, clientRegistrationMethods, defaultsInformation, storageProtectionMasks

    package static let tag = TTLVTag.queryFunction

    package var introduced: KMIPVersion {
        switch rawValue {
        case ...0x04: .v10
        case ...0x06: .v11
        case 0x07: .v12
        case ...0x0C: .v13
        default: .v20
        }
    }
}

/// The kind of a credential in the header of a request.
package enum KMIPCredentialType: UInt32, KMIPEnumeration {
    case usernameAndPassword = 0x01
    case device, attestation, oneTimePassword, hashedPassword, ticket

    package static let tag = TTLVTag.credentialType

    package var introduced: KMIPVersion {
        switch rawValue {
        case 0x01: .v10
        case 0x02: .v11
        case 0x03: .v12
        default: .v20
        }
    }
}
