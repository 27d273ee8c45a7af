import Bytes
import KMIPClient
import TTLV

/// Malformed input for a KMIP port. The workload is bound, and may use and describe the tenant's keys.
struct KMIPVolleys: Sendable {
    /// The Unique Identifier of an active key.
    let key: String

    private static let row = 20

    func all() -> [VolleyKind] {
        let opening = KMIPClientCall(.query, [.enumeration(KMIPQueryFunction.operations)]).message.encoded
        return StreamVolleys.plain(opening: opening, noise: 0.08)
            + StreamVolleys.tls(opening: opening, as: .workload, share: 0.1) + framing(opening) + messages()
    }

    private func framing(_ opening: [UInt8]) -> [VolleyKind] {
        [
            Self.kind("noise after TLS", 0.04, .leave(after: 15)) { $0.bytes(1...600) },
            Self.kind("a length over the limit", 0.02, .refusals(count: 1)) {
                Self.header(length: UInt32($0.number(1 << 20...Int(UInt32.max))) & ~7)
            },
            Self.kind("half a large message", 0.003, .stay(for: 3000)) {
                Self.header(length: (1 << 20) - 8) + $0.bytes(0...200_000)
            },
            Self.kind("deep nesting", 0.01, .refusals(count: 1)) { chance in
                let levels = chance.number(17...4000)
                return (0..<levels).reversed().flatMap { Self.header(length: UInt32(8 * $0)) }
            },
            Self.kind("responses that nobody reads", 0.002, .deaf(for: 400)) { _ in (0..<2000).flatMap { _ in opening }
            },
            VolleyKind("a certificate without a binding", 0.01) { _ in
                Volley(entry: .tls(.node), bytes: opening, ending: .refusals(count: 1))
            },
        ]
    }

    private func messages() -> [VolleyKind] {
        [
            Self.kind("changed bytes", 0.15, .leave(after: 15)) { chance in
                let valid = request(&chance).encoded
                return chance.mutated(valid)
            },
            VolleyKind("changed fields", 0.3) { chance in
                let bytes = (0..<Self.row).flatMap { _ in Self.changed(request(&chance), &chance).encoded }
                return Volley(entry: .tls(.workload), bytes: bytes, inputs: Self.row, ending: .leave(after: 100))
            },
            VolleyKind("refused requests in a row", 0.25) { chance in
                let bytes = (0..<Self.row).flatMap { _ in refused(&chance).message.encoded }
                return Volley(
                    entry: .tls(.workload), bytes: bytes, inputs: Self.row, ending: .refusals(count: Self.row))
            },
            Self.kind("too many batch items", 0.01, .refusals(count: 1)) { chance in
                let count = chance.number(65...1000)
                let header = TTLVItem.structure(
                    .requestHeader, [KMIPVersion.v14.item, .integer(.batchCount, Int32(count))])
                let item = TTLVItem.structure(
                    .batchItem, [.enumeration(KMIPOperation.discoverVersions), .structure(.requestPayload, [])])
                return TTLVItem.structure(.requestMessage, [header] + Array(repeating: item, count: count)).encoded
            },
        ]
    }

    // MARK: Requests

    private func request(_ chance: inout Chance) -> TTLVItem {
        let id = TTLVItem.text(.uniqueIdentifier, key)
        let cipher = KMIPAccess.parameters
        let name = TTLVItem.structure(
            .attribute, [.text(.attributeName, "Object Group"), .text(.attributeValue, "hostile")])
        let calls: [(operation: KMIPOperation, payload: [TTLVItem?])] = [
            (.get, [id]), (.getAttributes, [id, .text(.attributeName, "State")]), (.addAttribute, [id, name]),
            (.locate, [.integer(.maximumItems, 16), .integer(.offsetItems, 0), name]),
            (.create, KMIPAccess.creation), (.encrypt, [id, cipher, .bytes(.data, chance.bytes(0...64))]),
            (
                .decrypt,
                [id, cipher, .bytes(.data, chance.bytes(0...64)), .bytes(.ivCounterNonce, chance.bytes(0...17))]
            ),
        ]
        let call = chance.one(of: calls, else: calls[0])
        return KMIPClientCall(call.operation, in: chance.one(of: KMIPVersion.known, else: .v14), call.payload).message
    }

    /// Well-formed, and nothing that is served: a connection goes on after it.
    private func refused(_ chance: inout Chance) -> KMIPClientCall {
        let unknown = TTLVItem.text(.uniqueIdentifier, Hexadecimal.encode(chance.bytes(0...40)))
        let known = TTLVItem.text(.uniqueIdentifier, key)
        let calls = [
            KMIPClientCall(.get, [unknown]), KMIPClientCall(.get, [known]), KMIPClientCall(.destroy, [known]),
            KMIPClientCall(.archive, [known]), KMIPClientCall(.create, KMIPAccess.creation),
        ]
        return chance.one(of: calls, else: calls[0])
    }

    /// The message with one field lost, doubled, or given another value. Its encoding stays valid.
    private static func changed(_ item: TTLVItem, _ chance: inout Chance) -> TTLVItem {
        guard case .structure(var children) = item.value, !children.isEmpty else {
            let values: [TTLVValue] = [
                .integer(Int32(truncatingIfNeeded: chance.integer())), .bytes(chance.bytes(0...300)), .structure([]),
                .enumeration(UInt32(truncatingIfNeeded: chance.integer())), .text(""), .boolean(true),
                .dateTime(Int64(truncatingIfNeeded: chance.integer())),
            ]
            return TTLVItem(item.tag, chance.one(of: values, else: .text("")))
        }
        // The payload is last, and has most to get wrong.
        let place = chance.number(0...1) == 0 ? children.count - 1 : chance.number(0...children.count - 1)
        switch chance.number(0...9) {
        case 0: children.remove(at: place)
        case 1: children.insert(children[place], at: place)
        default: children[place] = changed(children[place], &chance)
        }
        return TTLVItem(item.tag, .structure(children))
    }

    private static func header(length: UInt32) -> [UInt8] { [0x42, 0x00, 0x78, 0x01] + [UInt8](bigEndian: length) }

    private static func kind(
        _ name: String, _ share: Double, _ ending: Volley.Ending, _ bytes: @escaping @Sendable (inout Chance) -> [UInt8]
    ) -> VolleyKind {
        VolleyKind(name, share) { Volley(entry: .tls(.workload), bytes: bytes(&$0), ending: ending) }
    }
}
