package import KeyModel
import ProtobufWriting

// The numbers are those of `KeyCommandRow` and its parts in key_model.proto.

extension KeyCommand {
    /// Reads the commands that create, rotate, disable, enable or tag a key, and plain writes of secrets.
    @inline(never)
    package static func direct(from bytes: [UInt8]) -> KeyCommand? {
        FieldReader.read(bytes) { row in
            guard let header = row.message(1, { $0.header() }), let body = row.body() else { return nil }
            return KeyCommand(body, header: header)
        }
    }

    package var directBytes: [UInt8]? {
        var isKnown = false
        let bytes = ProtobufWriter.bytes { row in
            row.message(1) { $0.write(header) }
            isKnown = row.write(body)
        }
        return isKnown ? bytes : nil
    }
}

extension FieldReader {
    fileprivate mutating func header() -> CommandHeader? {
        var header = CommandHeader(proposedAt: int64(1), principal: string(2))
        if let key = optionalBytes(3) { header.idempotency = Idempotency(key: key, requestDigest: bytes(4)) }
        header.expectedGeneration = uint64(5)
        header.auditRecord = bytes(6)
        if let id = optionalBytes(7) {
            header.expectedKey = KeyID(id)
            require(header.expectedKey != nil)
        }
        header.overriddenClusters = strings(8)
        header.evenIfCached = bool(9)
        return header
    }

    fileprivate mutating func body() -> KeyCommand.Body? {
        if let command = message(11, { $0.createKey() }) { return .createKey(command) }
        if let body = message(12, { $0.rotateKey() }) { return body }
        if let body = message(13, { $0.activateVersion() }) { return body }
        if let name = name(14) { return .disableKey(name) }
        if let name = name(15) { return .enableKey(name) }
        if let command = message(80, { $0.secretWrite() }) { return .secret(command) }
        return message(16) { row in row.name(1).map { .setTags($0, row.tags(2)) } }
    }

    private mutating func name(_ field: UInt64) -> KeyName? { message(field) { $0.keyName(from: 1) } }

    private mutating func createKey() -> KeyCommand.CreateKey? {
        let named: NamedKey? = message(1) { row in
            guard let name = row.keyName(from: 1), let id = row.id(4) else { return nil }
            return NamedKey(name: name, id: id)
        }
        guard let named, let algorithm = algorithm(2), let wrapped = wrapped(3) else { return nil }
        var command = KeyCommand.CreateKey(
            id: named.id, name: named.name, algorithm: algorithm, wrapped: wrapped, tags: tags(4))
        if let specification = specification(5, of: algorithm) { command.specification = specification }
        command.expiresAt = optionalInt64(6)
        command.attachments = messages(7) { KeyAttachment(kind: ResourceKindNumber($0.uint32(1)), body: $0.bytes(2)) }
        return command
    }

    private mutating func rotateKey() -> KeyCommand.Body? {
        guard let name = name(1) else { return nil }
        let expected = uint64(2)
        guard let wrapped = wrapped(3) else { return nil }
        return .rotateKey(name, expected: expected, wrapped: wrapped, cause: bool(4) ? .policy : .request)
    }

    private mutating func activateVersion() -> KeyCommand.Body? {
        guard let name = name(1) else { return nil }
        return .activateVersion(name, KeyVersionNumber(uint32(2)))
    }
}

extension ProtobufWriter {
    fileprivate mutating func write(_ header: CommandHeader) {
        put(1, header.proposedAt)
        put(2, header.principal)
        if let idempotency = header.idempotency {
            put(3, present: idempotency.key)
            put(4, idempotency.requestDigest)
        }
        put(5, header.expectedGeneration)
        put(6, header.auditRecord)
        if let id = header.expectedKey { put(7, id) }
        put(8, strings: header.overriddenClusters)
        put(9, header.evenIfCached)
    }

    /// False for a command that is left to the generated code.
    fileprivate mutating func write(_ body: KeyCommand.Body) -> Bool {
        switch body {
        case .createKey(let command) where !command.isAboutObject:
            message(11) { $0.write(command) }
        case .rotateKey(let name, let expected, let wrapped, let cause) where cause != .requestBesideSchedule:
            message(12) {
                $0.put(1, name)
                $0.put(2, expected)
                $0.put(3, wrapped)
                $0.put(4, cause == .policy)
            }
        case .activateVersion(let name, let number):
            message(13) {
                $0.put(1, name)
                $0.put(2, number.rawValue)
            }
        case .disableKey(let name): put(14, name)
        case .enableKey(let name): put(15, name)
        case .setTags(let name, let tags):
            message(16) {
                $0.put(1, name)
                $0.put(2, tags)
            }
        case .secret(let command): return put(80, secretWrite: command)
        default: return false
        }
        return true
    }

    /// A `KeyNameRow`.
    mutating func put(_ field: UInt64, _ name: KeyName, id: KeyID? = nil) {
        message(field) {
            $0.put(name, from: 1)
            if let id { $0.put(4, id) }
        }
    }

    private mutating func write(_ command: KeyCommand.CreateKey) {
        put(1, command.name, id: command.id)
        put(2, command.specification.algorithm.number)
        put(3, command.wrapped)
        put(4, command.tags)
        put(5, command.specification)
        put(6, optional: command.expiresAt)
        for attachment in command.attachments {
            message(7) {
                $0.put(1, attachment.kind.rawValue)
                $0.put(2, attachment.body)
            }
        }
    }
}
