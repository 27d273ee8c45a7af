import Bytes
import KMIPClient
import TTLV

/// The encoding of KMIP, and the responses that a seal reads.
enum TTLVDecoders {
    static let all = [item, response]

    /// Makes the outermost length fit, since hardly any variation would get past it.
    static let shape = InputShape.checked { bytes in
        guard bytes.count >= TTLVItem.headerSize else { return }
        bytes.removeLast(bytes.count % 8)
        bytes.replaceSubrange(4..<8, with: [UInt8](bigEndian: UInt32(bytes.count - TTLVItem.headerSize)))
    }

    private static let call = KMIPClientCall(.encrypt, [.text(.uniqueIdentifier, "1"), .bytes(.data, [1, 2, 3])])

    private static let everyType: [TTLVValue] = [
        .structure([]), .integer(-1), .longInteger(1), .bigInteger([0x80]), .enumeration(2), .boolean(true),
        .text("Grüße"), .bytes([1]), .dateTime(3), .interval(4), .dateTimeExtended(5),
    ]

    private static let item = FuzzedDecoder(
        "ttlv-item", from: "a KMIP client or server", shape: shape, isCanonical: true,
        seeds: {
            let attributes = TTLVItem.structure(.attributes, everyType.map { TTLVItem(.attributeValue, $0) })
            let deepest = (2..<TTLVLimits().depth).reduce(attributes) { inner, _ in .structure(.attribute, [inner]) }
            return [call.message.encoded, attributes.encoded, deepest.encoded]
        },
        decode: { try TTLVItem(parsing: $0) }, encode: { $0.encoded },
        and: { item in
            guard item.type == .structure else { return }
            guard try TTLVItem.messageLength(startingWith: item.encoded, tag: item.tag) == item.encodedSize else {
                throw FuzzFinding("the first bytes tell another length")
            }
        })

    private static let response = FuzzedDecoder(
        "kmip-response", from: "the KMIP server of a seal", shape: shape,
        seeds: {
            let results: [[TTLVItem]] = [
                [.enumeration(KMIPResultStatus.success), .structure(.responsePayload, [.bytes(.data, [4, 5, 6])])],
                [.enumeration(KMIPResultStatus.operationFailed), .enumeration(KMIPResultReason.itemNotFound)],
            ]
            return results.map { result in
                let item = TTLVItem(.batchItem, .structure([.enumeration(call.operation)] + result))
                return TTLVItem.structure(.responseMessage, [item]).encoded
            }
        },
        examine: { input in (try? call.outcome(of: TTLVItem(parsing: input))) == nil ? .refused : .accepted })
}
