/// Reads a value from front to back. Every read answers nil when too few bytes are left; nothing traps.
///
/// Generic, so that a secret is read where it stands, in locked memory, and is copied nowhere else.
///
/// Other modules specialize it only with `@usableFromInline`; the code for any collection is far slower.
@usableFromInline
package struct ByteReader<Source: RandomAccessCollection> where Source.Element == UInt8, Source.Index == Int {
    @usableFromInline let bytes: Source
    /// How many bytes were read.
    @usableFromInline package var offset = 0

    @inlinable package init(_ bytes: Source) { self.bytes = bytes }

    @inlinable package var remaining: Int { bytes.count - offset }
    @inlinable package var isAtEnd: Bool { remaining == 0 }

    /// The next bytes, where they stand.
    @inlinable
    package mutating func slice(_ count: Int) -> Source.SubSequence? {
        guard count >= 0, count <= remaining else { return nil }
        defer { offset += count }
        let start = bytes.startIndex + offset
        return bytes[start..<start + count]
    }

    /// A copy of the next bytes.
    @inlinable
    package mutating func take(_ count: Int) -> [UInt8]? { slice(count).map { [UInt8]($0) } }

    /// The next integer, most significant byte first.
    @inlinable
    package mutating func integer<Integer: FixedWidthInteger>(_ type: Integer.Type) -> Integer? {
        slice(Integer.bitWidth / 8)?.reduce(0) { $0 << 8 | Integer(truncatingIfNeeded: $1) }
    }

    /// The bytes behind a length of 16 bits.
    @inlinable
    package mutating func field() -> [UInt8]? { integer(UInt16.self).flatMap { take(Int($0)) } }

    /// Whether the next bytes are these; they are read then.
    @inlinable
    package mutating func expect(_ expected: [UInt8]) -> Bool {
        slice(expected.count)?.elementsEqual(expected) ?? false
    }
}
