package import KeyModel
import ProtobufWriting

// The rows that come with each key or each command. The numbers are those of key_model.proto and lifecycle.proto.

extension KeyUsage {
    /// Reads any row whose texts are ASCII.
    package static func direct(from bytes: [UInt8]) -> KeyUsage? {
        FieldReader.read(bytes) { row in
            guard let key = row.id(1) else { return nil }
            let callers = row.messages(2) {
                Caller(
                    version: KeyVersionNumber($0.uint32(1)), principal: $0.string(2), region: $0.string(3),
                    lastUsed: $0.int64(4), lastReleased: $0.int64(5))
            }
            let totals = row.messages(3) {
                Total(version: KeyVersionNumber($0.uint32(1)), uses: $0.uint64(2), bytes: $0.uint64(3))
            }
            return KeyUsage(key: key, callers: callers, totals: totals)
        }
    }

    package var directBytes: [UInt8]? {
        ProtobufWriter.bytes { row in
            row.put(1, key)
            for caller in callers {
                row.message(2) {
                    $0.put(1, caller.version.rawValue)
                    $0.put(2, caller.principal)
                    $0.put(3, caller.region)
                    $0.put(4, caller.lastUsed)
                    $0.put(5, caller.lastReleased)
                }
            }
            for total in totals {
                row.message(3) {
                    $0.put(1, total.version.rawValue)
                    $0.put(2, total.uses)
                    $0.put(3, total.bytes)
                }
            }
        }
    }
}

extension IdempotencyRecord {
    /// Reads the records of commands that made or changed a key.
    package static func direct(from bytes: [UInt8]) -> IdempotencyRecord? {
        FieldReader.read(bytes) { row in
            let (principal, key, digest) = (row.string(1), row.bytes(2), row.bytes(3))
            let (kind, index, at) = (row.uint32(4), row.uint64(5), row.int64(6))
            guard kind == 1 || kind == 2, let subject = Key.direct(from: row.bytes(7)) else { return nil }
            return IdempotencyRecord(
                principal: principal, key: key, requestDigest: digest,
                outcome: kind == 1 ? .created(subject) : .updated(subject), index: index, at: at)
        }
    }

    package var directBytes: [UInt8]? { bytes(subject: outcome.subject) }

    /// As `bytes`, for a caller that has the bytes of what the outcome is about.
    func bytes(subject: [UInt8]) -> [UInt8] {
        ProtobufWriter.bytes {
            $0.put(1, principal)
            $0.put(2, key)
            $0.put(3, requestDigest)
            $0.put(4, outcome.kind)
            $0.put(5, index)
            $0.put(6, at)
            $0.put(7, subject)
        }
    }
}

extension Counter {
    package var directBytes: [UInt8]? { ProtobufWriter.bytes { $0.put(1, value) } }
}

extension NamedKey {
    /// The bytes of a `Bucket` with this row alone.
    var bucketBytes: [UInt8] { ProtobufWriter.bytes { $0.put(1, name, id: id) } }
}
