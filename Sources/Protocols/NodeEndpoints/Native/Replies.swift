import ClientAPI
import KeyModel
import KeyOperations
import NIOCore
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
    /// The first two fields of a batch's item: its status, or its result.
    mutating func item(_ result: Result<some ProtobufWritable, KMSError>) {
        switch result {
        case .success(let value): message(2, value.write)
        case .failure(let error):
            message(1) {
                $0.unsigned(1, UInt64(error.code.grpcCode.rawValue))
                $0.text(2, error.nativeMessage)
                $0.text(3, error.code.rawValue)
                $0.text(4, error.reason?.nameForCallers ?? "")
            }
        }
    }
}

extension EncryptReply: ProtobufWritable {
    func write(to writer: inout ProtobufWriter) {
        writer.bytes(1, ciphertext)
        writer.unsigned(2, UInt64(version))
        writer.bytes(3, keyID)
    }
}

extension DecryptReply: ProtobufWritable {
    func write(to writer: inout ProtobufWriter) {
        writer.bytes(1, plaintext)
        writer.text(2, key)
        writer.unsigned(3, UInt64(version))
        guard !cache.isOff else { return }
        writer.message(4) {
            $0.signed(1, cache.maxAge)
            $0.unsigned(2, cache.maxMessages)
        }
    }
}

extension Written<KeyModel.Key>: ProtobufWritable {
    func write(to writer: inout ProtobufWriter) {
        writer.message(1, value.write)
        writer.bytes(2, token.encoded)
    }
}

extension KeyPage: ProtobufWritable {
    func write(to writer: inout ProtobufWriter) {
        for key in keys { writer.message(1, key.write) }
        writer.text(2, next ?? "")
        writer.flag(15, isPartial)
    }
}

extension KeyModel.Key: ProtobufWritable {
    /// The same as `message`.
    func write(to writer: inout ProtobufWriter) {
        writer.text(1, name.description)
        writer.bytes(2, id.bytes)
        writer.signed(3, Int64(shownState.rawValue))
        writer.flag(4, isEnabled)
        writer.unsigned(5, generation)
        writer.unsigned(6, UInt64(primary.rawValue))
        for version in versions { writer.message(7) { write(version, to: &$0) } }
        for tag in tags {
            writer.message(8) {
                $0.text(1, tag.key)
                $0.text(2, tag.value)
            }
        }
        writer.text(9, algorithm.rawValue)
        writer.signed(10, createdAt)
        writer.text(11, purpose.rawValue)
        writer.flag(12, isExportable)
        writer.flag(13, isImported)
        writer.unsigned(14, UInt64(floor.rawValue))
        if let rotation {
            writer.message(15) {
                $0.signed(1, Int64(clamping: rotation.age))
                $0.unsigned(2, rotation.uses)
                $0.unsigned(3, rotation.bytes)
            }
        }
        writer.flag(16, isReleasable)
        if object != nil { writer.text(17, id.uuid) }
        if let origin {
            writer.message(30) { writer in
                writer.text(1, origin.partner)
                writer.text(2, origin.source.description)
                for action in origin.terms.actions { writer.text(3, action.rawValue) }
                writer.signed(4, origin.lease?.date ?? 0)
            }
        }
        writer.flag(31, !awaitedPartners.isEmpty)
    }

    private func write(_ version: KeyVersion, to writer: inout ProtobufWriter) {
        writer.unsigned(1, UInt64(version.number.rawValue))
        writer.signed(2, Int64(state(of: version).rawValue))
        writer.signed(3, version.createdAt)
        writer.signed(4, version.activatedAt ?? 0)
        writer.signed(5, version.scheduledDestruction ?? 0)
        writer.signed(6, version.expiry?.date ?? 0)
        writer.signed(7, version.destruction?.destroyedAt ?? 0)
        writer.signed(8, version.deactivatedAt ?? 0)
        writer.signed(9, version.compromisedAt ?? 0)
        writer.unsigned(10, UInt64(version.madeAs?.rawValue ?? 0))
    }
}
