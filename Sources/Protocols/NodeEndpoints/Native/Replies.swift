import ClientAPI
import KeyModel
import KeyOperations
import NIOCore
import ProtobufWriting
import ServiceCore
import UnaryGRPC

// The field numbers here are those of key_service.proto.

/// A value that writes itself as a message.
protocol ProtobufWritable {
    func write(to writer: inout ProtobufWriter)
}

extension ProtobufWritable {
    var buffer: ByteBuffer { ProtobufWriter.buffer(write) }
}

extension ProtobufWriter {
    /// The fields as the body of a reply.
    static func buffer(_ fields: (inout ProtobufWriter) -> Void) -> ByteBuffer { ByteBuffer(bytes: bytes(fields)) }

    /// The first two fields of a batch's item: its status, or its result.
    mutating func item(_ result: Result<some ProtobufWritable, KMSError>) {
        switch result {
        case .success(let value): message(2, value.write)
        case .failure(let error):
            message(1) {
                $0.put(1, UInt64(error.code.grpcCode.rawValue))
                $0.put(2, error.nativeMessage)
                $0.put(3, error.code.rawValue)
                $0.put(4, error.reason?.nameForCallers ?? "")
            }
        }
    }
}

extension EncryptReply: ProtobufWritable {
    func write(to writer: inout ProtobufWriter) {
        writer.put(1, ciphertext)
        writer.put(2, UInt64(version))
        writer.put(3, keyID)
    }
}

extension DecryptReply: ProtobufWritable {
    func write(to writer: inout ProtobufWriter) {
        writer.put(1, plaintext)
        writer.put(2, key)
        writer.put(3, UInt64(version))
        guard !cache.isOff else { return }
        writer.message(4) {
            $0.put(1, cache.maxAge)
            $0.put(2, cache.maxMessages)
        }
    }
}

extension Written<KeyModel.Key>: ProtobufWritable {
    func write(to writer: inout ProtobufWriter) {
        writer.message(1, value.write)
        writer.put(2, token.encoded)
    }
}

extension KeyPage: ProtobufWritable {
    func write(to writer: inout ProtobufWriter) {
        for key in keys { writer.message(1, key.write) }
        writer.put(2, next ?? "")
        writer.put(15, isPartial)
    }
}

extension KeyModel.Key: ProtobufWritable {
    /// The same as `message`.
    func write(to writer: inout ProtobufWriter) {
        writer.put(1, name.description)
        writer.put(2, id.bytes)
        writer.put(3, Int64(shownState.rawValue))
        writer.put(4, isEnabled)
        writer.put(5, generation)
        writer.put(6, UInt64(primary.rawValue))
        for version in versions { writer.message(7) { write(version, to: &$0) } }
        for tag in tags {
            writer.message(8) {
                $0.put(1, tag.key)
                $0.put(2, tag.value)
            }
        }
        writer.put(9, algorithm.rawValue)
        writer.put(10, createdAt)
        writer.put(11, purpose.rawValue)
        writer.put(12, isExportable)
        writer.put(13, isImported)
        writer.put(14, UInt64(floor.rawValue))
        if let rotation {
            writer.message(15) {
                $0.put(1, Int64(clamping: rotation.age))
                $0.put(2, rotation.uses)
                $0.put(3, rotation.bytes)
            }
        }
        writer.put(16, isReleasable)
        if object != nil { writer.put(17, id.uuid) }
        if let origin {
            writer.message(30) { writer in
                writer.put(1, origin.partner)
                writer.put(2, origin.source.description)
                for action in origin.terms.actions { writer.put(3, action.rawValue) }
                writer.put(4, origin.lease?.date ?? 0)
            }
        }
        writer.put(31, !awaitedPartners.isEmpty)
    }

    private func write(_ version: KeyVersion, to writer: inout ProtobufWriter) {
        writer.put(1, UInt64(version.number.rawValue))
        writer.put(2, Int64(state(of: version).rawValue))
        writer.put(3, version.createdAt)
        writer.put(4, version.activatedAt ?? 0)
        writer.put(5, version.scheduledDestruction ?? 0)
        writer.put(6, version.expiry?.date ?? 0)
        writer.put(7, version.destruction?.destroyedAt ?? 0)
        writer.put(8, version.deactivatedAt ?? 0)
        writer.put(9, version.compromisedAt ?? 0)
        writer.put(10, UInt64(version.madeAs?.rawValue ?? 0))
    }
}
