/// The body of a fetch or a delivery of an epoch key of `eu`, as docs/reference/formats.md says.
package func epochKeyRequest(number: UInt64, message: [UInt8]? = nil) -> [UInt8] {
    func bigEndian(_ value: UInt64) -> [UInt8] {
        (0..<8).map { UInt8(truncatingIfNeeded: value >> UInt64(56 - 8 * $0)) }
    }
    let name = Array("eu".utf8)
    let delivery = message.map { bigEndian(UInt64($0.count)) + $0 } ?? []
    return [1] + bigEndian(UInt64(name.count)) + name + bigEndian(number) + delivery
}
