import KMIP
import KeyModel
import TTLV

/// What the KMIP port makes of a request, above the encoding.
enum KMIPDecoders {
    static let all = [request, attribute]

    private static let origin = "a caller of the KMIP port"
    private static let now: Int64 = 1_000_000_000

    // MARK: Requests

    private static let request = FuzzedDecoder(
        "kmip-request", from: origin, shape: TTLVDecoders.shape,
        seeds: {
            [KMIPVersion.v14, .v20].flatMap { version in payloads(in: version).map { message($0, in: version) } }
        },
        examine: { input in
            let request: RequestMessage
            do {
                request = try RequestMessage(parsing: input)
            } catch {
                let refusal = ResponseMessage(refusing: input, with: KMIPFailure(error))
                try check(refusal, in: RequestMessage.version(toRefuse: input))
                return .refused
            }
            var response = ResponseMessage(to: request)
            var verdict = FuzzVerdict.accepted
            for item in request.items {
                do {
                    _ = try OperationRequest(item, in: request.version, now: now)
                    response.add(.success([]), for: item)
                } catch {
                    response.add(.failure(KMIPFailure(error)), for: item)
                    verdict = .refused
                }
            }
            try check(response, in: request.version)
            return verdict
        })

    /// Whatever the request was, its sender must be able to read the response.
    private static func check(_ response: ResponseMessage, in version: KMIPVersion) throws {
        var pending = [try TTLVItem(parsing: response.encoded(at: now), limits: TTLVLimits(size: .max))]
        while let item = pending.popLast() {
            guard item.tag.exists(in: version) else { throw FuzzFinding("KMIP \(version) lacks \(item.tag)") }
            if case .structure(let children) = item.value { pending += children }
            guard item.tag == .resultReason else { continue }
            let reason = try item.enumeration(as: KMIPResultReason.self)
            guard reason.introduced <= version else { throw FuzzFinding("KMIP \(version) lacks the reason \(reason)") }
            guard reason != .generalFailure else { throw FuzzFinding("a request's fault counts as the node's") }
        }
    }

    private static func message(_ call: (KMIPOperation, [TTLVItem]), in version: KMIPVersion) -> [UInt8] {
        let header: [TTLVItem] = [version.item, .integer(.maximumResponseSize, 8192), .integer(.batchCount, 1)]
        let item: [TTLVItem] = [
            .enumeration(call.0), .bytes(.uniqueBatchItemID, [1]), .structure(.requestPayload, call.1),
        ]
        return TTLVItem.structure(.requestMessage, [.structure(.requestHeader, header), .structure(.batchItem, item)])
            .encoded
    }

    private static func payloads(in version: KMIPVersion) -> [(KMIPOperation, [TTLVItem])] {
        let isOld = version < .v20
        func template(_ old: TTLVTag, _ new: TTLVTag, _ algorithm: KMIPAlgorithm) -> TTLVItem {
            let fixed: [TTLVItem] = [.enumeration(algorithm), .integer(.cryptographicLength, 128)]
            return .structure(isOld ? old : new, (fixed + samples).map { attribute($0, in: version) })
        }
        let id = TTLVItem.text(.uniqueIdentifier, "1")
        let type = TTLVItem.enumeration(KMIPObjectType.symmetricKey)
        let aes = template(.templateAttribute, .attributes, .aes)
        let value = TTLVItem.structure(.keyValue, [.bytes(.keyMaterial, [UInt8](repeating: 7, count: 16))])
        let key = TTLVItem.structure(.symmetricKey, [.structure(.keyBlock, [.enumeration(KMIPKeyFormat.raw), value])])
        let search = samples.map { attribute($0, in: version) }
        let gcm = TTLVItem.structure(.cryptographicParameters, [.enumeration(KMIPBlockCipherMode.gcm)])
        let pss: [TTLVItem] = [.enumeration(KMIPPadding.pss), .enumeration(KMIPHashingAlgorithm.sha256)]
        let data = TTLVItem.bytes(.data, [1, 2, 3])
        let opaque: [TTLVItem] = [TTLVItem(.opaqueDataType, .enumeration(1 << 31)), .bytes(.opaqueDataValue, [1])]
        return [
            (.create, [type, aes]),
            (.createKeyPair, [template(.commonTemplateAttribute, .commonAttributes, .rsa)]),
            (.register, [type, aes, key]),
            (.locate, isOld ? search : [.structure(.attributes, search)]),
            (.modifyAttribute, [id, isOld ? search[0] : .structure(.newAttribute, [search[0]])]),
            (.revoke, [id, .structure(.revocationReason, [.enumeration(KMIPRevocationReason.superseded)])]),
            (.decrypt, [id, gcm, data, .bytes(.ivCounterNonce, [1]), .bytes(.authenticatedEncryptionTag, [2])]),
            (.sign, [id, .structure(.cryptographicParameters, pss), data]),
            (.rekey, [id, aes]),
            (.check, [id, .integer(.cryptographicUsageMask, 4), TTLVItem(.leaseTime, .interval(60))]),
            (.register, [.enumeration(KMIPObjectType.opaqueObject), .structure(.opaqueObject, opaque)]),
        ]
    }

    // MARK: Attributes

    /// An item with the tag Attribute Value stands for a custom attribute.
    private static let samples: [TTLVItem] = [
        .structure(.name, [.text(.nameValue, "Grüße"), .enumeration(KMIPNameType.uninterpretedTextString)]),
        .structure(.applicationSpecificInformation, [.text(.applicationNamespace, "a"), .text(.applicationData, "b")]),
        .dateTime(.activationDate, now),
        .bytes(.attributeValue, [1, 2, 3]),
    ]

    private static func attribute(_ sample: TTLVItem, in version: KMIPVersion) -> TTLVItem {
        let isCustom = sample.tag == .attributeValue
        guard version >= .v20 else {
            let name = TTLVItem.text(.attributeName, isCustom ? "x-a" : "\(sample.tag)")
            return .structure(.attribute, [name, TTLVItem(.attributeValue, sample.value)])
        }
        guard isCustom else { return sample }
        return .structure(.attribute, [.text(.vendorIdentification, "x"), .text(.attributeName, "a"), sample])
    }

    /// An attribute that was stored comes back with its value, also through the form of the other version.
    private static let attribute = FuzzedDecoder(
        "kmip-attribute", from: origin, shape: TTLVDecoders.shape,
        seeds: { samples.map { attribute($0, in: .v14).encoded } },
        examine: { input in
            guard let sent = try? Attribute(TTLVItem(parsing: input), in: .v14), sent.exists(in: .v14),
                let stored = try? sent.stored(from: .v14)
            else { return .refused }
            guard let read = Attribute(stored), try read.stored(from: .v14) == stored else {
                throw FuzzFinding("another attribute is read than was stored")
            }
            // The tag Attribute is no attribute, although its name is a text like any other.
            guard read.exists(in: .v20), stored.name != "\(TTLVTag.attribute)" else { return .accepted }
            guard try Attribute(read.item(in: .v20), in: .v20).stored(from: .v20) == stored else {
                throw FuzzFinding("the attribute changes in the form of KMIP 2.0")
            }
            return .accepted
        })
}
