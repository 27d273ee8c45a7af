import KeyModel
import KeyOperations
package import TTLV

/// The payload of a batch item, decoded and checked as far as that is possible without its object.
package struct OperationRequest: Sendable {
    enum Kind: Sendable {
        case make(NewObject)
        case rekey(RekeyRequest)
        case check(UseRequest)
        case obtainLease
        case locate(LocateRequest)
        case get(GetRequest)
        /// No names stand for all attributes.
        case getAttributes([AttributeName])
        case getAttributeList
        case changeAttribute(AttributeChange)
        case activate
        /// `reason` is for the audit record.
        case revoke(isCompromised: Bool, reason: String, ObjectRevocation)
        case destroy
        case encrypt(Parameterized<ObjectCipherInput>)
        case decrypt(Parameterized<ObjectCipherInput>)
        case sign(Parameterized<SignatureRequest>)
        case query(Set<KMIPQueryFunction>)
        /// No versions stand for all.
        case discoverVersions([KMIPVersion])
    }

    private static let maximumNames = 256

    let kind: Kind

    /// `now` is in seconds since 1970.
    package init(_ item: RequestMessage.Item, in version: KMIPVersion, now: Int64) throws {
        guard !item.hasCriticalExtension else {
            throw KMIPFailure.unsupported("a critical Message Extension", instead: "leave it out")
        }
        guard let operation = KMIPOperation(rawValue: item.operation), operation.introduced <= version else {
            throw KMIPFailure(.operationNotSupported, "KMIP \(version) has no such operation")
        }
        kind = try Self.kind(of: operation, with: item.payload, in: version, now: now)
    }

    private static func kind(of operation: KMIPOperation, with payload: TTLVItem, in version: KMIPVersion, now: Int64)
        throws -> Kind
    {
        func withoutFields(_ kind: Kind) throws -> Kind {
            try payload.allowOnly([.uniqueIdentifier])
            return kind
        }
        switch operation {
        case .create: return .make(try .create(payload, in: version, now: now))
        case .createKeyPair: return .make(try .createKeyPair(payload, in: version, now: now))
        case .register: return .make(try .register(payload, in: version, now: now))
        case .locate: return .locate(try LocateRequest(payload, in: version))
        case .rekey: return .rekey(try RekeyRequest(payload, in: version, now: now))
        case .check: return .check(try UseRequest(check: payload))
        case .obtainLease: return try withoutFields(.obtainLease)
        case .get: return .get(try GetRequest(payload, in: version))
        case .getAttributes: return .getAttributes(try names(in: payload, in: version))
        case .getAttributeList: return try withoutFields(.getAttributeList)
        case .addAttribute: return .changeAttribute(try .add(payload, in: version))
        case .modifyAttribute: return .changeAttribute(try .modify(payload, in: version))
        case .deleteAttribute: return .changeAttribute(try .delete(payload, in: version))
        case .activate: return try withoutFields(.activate)
        case .revoke: return try revocation(in: payload)
        case .destroy: return try withoutFields(.destroy)
        case .encrypt: return .encrypt(try CipherRequest.encrypt(payload))
        case .decrypt: return .decrypt(try CipherRequest.decrypt(payload, in: version))
        case .sign: return .sign(try signature(in: payload))
        case .query:
            try payload.allowOnly([.queryFunction])
            let numbers = try payload.all(.queryFunction).map { try $0.enumeration() }
            return .query(Set(numbers.compactMap { KMIPQueryFunction(rawValue: $0) }))
        case .discoverVersions:
            try payload.allowOnly([.protocolVersion])
            return .discoverVersions(try payload.all(.protocolVersion).map { try KMIPVersion($0) })
        default:
            throw KMIPFailure(.operationNotSupported, "this operation is not supported: Query lists those that are")
        }
    }

    private static func names(in payload: TTLVItem, in version: KMIPVersion) throws -> [AttributeName] {
        let field: TTLVTag = version < .v20 ? .attributeName : .attributeReference
        try payload.allowOnly([.uniqueIdentifier, field])
        let items = try payload.all(field)
        guard items.count <= maximumNames else {
            throw KMIPFailure(.invalidField, "Get Attributes accepts at most \(maximumNames) names")
        }
        var names: [AttributeName] = []
        for name in try items.map({ try AttributeName($0, in: version) }) {
            if !names.contains(name) {
                names.append(name)
            } else if version > .v10 {
                throw KMIPFailure(.invalidMessage, "the request names \(name) twice")
            }
        }
        return names
    }

    private static func revocation(in payload: TTLVItem) throws -> Kind {
        try payload.allowOnly([.uniqueIdentifier, .revocationReason, .compromiseOccurrenceDate])
        let reason = try payload.required(.revocationReason)
        let code = try reason.required(.revocationReasonCode).enumeration(as: KMIPRevocationReason.self)
        let message = try reason.optional(.revocationMessage)?.text() ?? ""
        // Neither a long message nor a strange date may stand in the way of a revocation.
        let occurrence = try? payload.optional(.compromiseOccurrenceDate)?.dateTime()
        let kept = ObjectRevocation(
            code: code.rawValue,
            message: String(message.unicodeScalars.prefix(ObjectRevocation.maximumMessageBytes / 4)),
            occurredAt: code.isCompromise ? occurrence.map { min(max($0, 0), Milliseconds.latest / 1000) * 1000 } : nil)
        return .revoke(
            isCompromised: code.isCompromise, reason: message.isEmpty ? "\(code)" : "\(code): \(message)", kept)
    }

    private static func signature(in payload: TTLVItem) throws -> Parameterized<SignatureRequest> {
        try payload.allowOnly(CipherRequest.commonFields + [.digestedData])
        return try Parameterized(payload) { parameters in
            switch (try payload.optional(.data)?.bytes(), try payload.optional(.digestedData)?.bytes()) {
            case (let message?, nil): return try parameters.signature(of: message, isDigest: false)
            case (nil, let digest?): return try parameters.signature(of: digest, isDigest: true)
            case (nil, nil): throw KMIPFailure(.missingData, "Sign needs Data or Digested Data")
            default: throw KMIPFailure(.invalidField, "the request has both Data and Digested Data")
            }
        }
    }
}
