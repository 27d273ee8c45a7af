import Adversary
import TTLV
import TestSupport
import Testing

/// What holds for random items, and for random damage to their bytes. A failure names its seed.
@Suite struct PropertyTests {
    private static let seeds: Range<UInt64> = cases(0..<3000, quick: 0..<100)

    private static func item(seed: UInt64) -> TTLVItem {
        var chance = Chance(seed: seed)
        return TTLVItem(.requestMessage, value(of: .structure, levels: 4, &chance))
    }

    private static func value(of type: TTLVType, levels: Int, _ chance: inout Chance) -> TTLVValue {
        let number = chance.integer()
        switch type {
        case .structure:
            let children = (0..<chance.number(0...(levels > 1 ? 6 : 0))).map { _ in
                let tag = TTLVTag(
                    number: chance.one(of: [0x420000, 0x540000], else: 0) + UInt32(chance.number(0...400)))
                let type = chance.one(of: TTLVType.allCases + [.structure], else: .text)
                return TTLVItem(tag, value(of: type, levels: levels - 1, &chance))
            }
            return .structure(children)
        case .integer: return .integer(Int32(truncatingIfNeeded: number))
        case .longInteger: return .longInteger(Int64(bitPattern: number))
        case .bigInteger: return .bigInteger(chance.bytes(16...16))
        case .enumeration: return .enumeration(UInt32(truncatingIfNeeded: number))
        case .boolean: return .boolean(number.isMultiple(of: 2))
        case .text: return .text(String(decoding: chance.bytes(0...20), as: UTF8.self))
        case .bytes: return .bytes(chance.bytes(0...40))
        case .dateTime: return .dateTime(Int64(bitPattern: number))
        case .interval: return .interval(UInt32(truncatingIfNeeded: number))
        case .dateTimeExtended: return .dateTimeExtended(Int64(bitPattern: number))
        }
    }

    /// Every tag and value. Equality cannot judge the writer, because it uses the writer.
    private static func content(_ item: TTLVItem) -> String {
        let value =
            switch item.value {
            case .structure(let children): "\(children.map(content))"
            case .integer(let number): "\(number)"
            case .longInteger(let number), .dateTime(let number), .dateTimeExtended(let number): "\(number)"
            case .enumeration(let number), .interval(let number): "\(number)"
            case .bigInteger(let bytes), .bytes(let bytes): "\(bytes)"
            case .boolean(let flag): "\(flag)"
            case .text(let text): "\(Array(text.utf8))"
            }
        return "\(item.tag.number) \(item.type.rawValue) \(value)"
    }

    @Test("What is written is read back, and its size is known before") func roundTrip() throws {
        for seed in Self.seeds {
            let item = Self.item(seed: seed)
            let bytes = item.encoded
            #expect(Self.content(try TTLVItem(parsing: bytes)) == Self.content(item), "seed \(seed)")
            #expect(try TTLVItem.messageLength(startingWith: bytes, tag: .requestMessage) == item.encodedSize)
        }
    }

    @Test("No proper beginning of a message is a message") func truncation() {
        for seed in Self.seeds.prefix(Self.seeds.count / 10) {
            let bytes = Self.item(seed: seed).encoded
            let accepted = bytes.indices.filter { (try? TTLVItem(parsing: Array(bytes[..<$0]))) != nil }
            #expect(accepted == [], "seed \(seed)")
        }
    }

    @Test("Damaged bytes are refused, or are exactly the encoding of what is read") func damage() {
        var accepted = 0
        for seed in Self.seeds {
            var chance = Chance(seed: seed)
            let original = Self.item(seed: seed).encoded
            for _ in 0..<10 {
                let bytes = chance.mutated(original)
                guard bytes != original, let item = try? TTLVItem(parsing: bytes) else { continue }
                #expect(item.encoded == bytes, "seed \(seed)")
                accepted += 1
            }
        }
        #expect(accepted > 0)
    }
}
