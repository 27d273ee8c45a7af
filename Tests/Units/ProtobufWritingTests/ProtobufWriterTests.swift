import FoundationEssentials
import ProtobufWriting
import SwiftProtobuf
import Testing

/// The generated code of protobuf's own messages is the reference.
@Suite("The protobuf writer")
struct ProtobufWriterTests {
    @Test(arguments: [0, 1, 127, 128, -1, Int64.max, Int64.min])
    func `numbers have the bytes of the generated code`(value: Int64) throws {
        let expected: [UInt8] = try Google_Protobuf_Int64Value(value).serializedBytes()
        #expect(ProtobufWriter.bytes { $0.put(1, value) } == expected)
    }

    @Test func `a fixed number has eight bytes, unless it is zero`() {
        #expect(ProtobufWriter.bytes { $0.put(2, fixed: 0x0102) } == [0x11, 2, 1, 0, 0, 0, 0, 0, 0])
        #expect(ProtobufWriter.bytes { $0.put(2, fixed: 0) } == [])
    }

    /// Around the sizes at which a length gains a byte, and at which the first buffer is too small.
    static let sizes = [0] + Array(120...130) + Array(1012...1026) + Array(16_376...16_386) + [3 << 20]

    @Test(arguments: sizes)
    func `nested messages have the bytes of the generated code`(size: Int) throws {
        let payload = (0..<size).map { UInt8(truncatingIfNeeded: $0) }
        var option = Google_Protobuf_Option()
        option.value.value = Data(payload)
        var type = Google_Protobuf_Type()
        type.options = [option, option]
        let expected: [UInt8] = try type.serializedBytes()

        let moved = ProtobufWriter.bytes { writer in
            for _ in type.options { writer.message(4) { $0.message(2) { $0.put(2, payload) } } }
        }
        let measured = ProtobufWriter.bytes { writer in
            for _ in type.options { writer.largeMessage(4) { $0.largeMessage(2) { $0.put(2, payload) } } }
        }
        #expect(moved == expected)
        #expect(measured == expected)
    }

    @Test(arguments: [0, 1, 150, 205])
    func `nothing is written past the end of a buffer that is too small`(room: Int) {
        var memory = [UInt8](repeating: 0xEE, count: 300)
        let size = memory.withUnsafeMutableBytes { memory in
            ProtobufWriter.write(to: UnsafeMutableRawBufferPointer(rebasing: memory[..<room])) { writer in
                writer.message(1) { $0.put(1, [UInt8](repeating: 1, count: 200)) }
            }
        }
        #expect(size == 206)
        #expect(memory[room...].allSatisfy { $0 == 0xEE })
    }
}
