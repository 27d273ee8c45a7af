import Bytes

extension ResourceKindNumber {
    /// A name that one placement refuses. The resource has that name, and no tenant.
    package static let revokedName = ResourceKindNumber(60)
    /// That an operator has ended such a revocation. It keeps another history from bringing the revocation back.
    package static let liftedName = ResourceKindNumber(61)
}

/// The rows of the revocations that a placement keeps to itself. From feature level `revokedNames` on.
extension Revocation {
    private static let format: UInt8 = 1

    /// The ID of a name's row of the kind `revokedName` or `liftedName`.
    package static func id(_ kind: ResourceKindNumber = .revokedName, of name: String) -> ResourceID {
        ResourceID(kind: kind, tenant: nil, name: name)
    }

    /// Whether a placement can refuse this subject. Its calls know the name of a caller, and not the key.
    package static func isName(_ subject: String) -> Bool {
        subject.utf8.starts(with: "spiffe://".utf8) && (try? validate(subject: subject, reason: "")) != nil
    }

    /// Reads a row of either kind. The date of a lift is that of the revocation's end. Nil for any other resource.
    package init?(stored resource: Resource) {
        var reader = ByteReader(resource.body)
        guard [.revokedName, .liftedName].contains(resource.id.kind), reader.expect([Self.format]),
            let date = reader.integer(Int64.self), Milliseconds.isDate(date), let reason = reader.utf8Field(),
            reader.isAtEnd
        else { return nil }
        self.init(subject: resource.id.name, reason: reason, revokedAt: date)
    }

    /// The body of its row.
    package var body: [UInt8] {
        var bytes = [Self.format]
        bytes.append(bigEndian: revokedAt)
        bytes.append(sized: reason.utf8)
        return bytes
    }

    /// Whether an operator of this placement has ended the name's revocation since this one was made.
    package func isLifted(in find: (ResourceID) -> Resource?) -> Bool {
        guard let lift = find(Self.id(.liftedName, of: subject)).flatMap(Revocation.init(stored:)) else { return false }
        return lift.revokedAt >= revokedAt
    }
}

extension Resource {
    /// Whether this is a revocation of another history that the placement has ended since.
    func isLiftedRevocation(in find: (ResourceID) -> Resource?) -> Bool {
        id.kind == .revokedName && Revocation(stored: self)?.isLifted(in: find) == true
    }
}
