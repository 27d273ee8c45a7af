/// The rows that change when a placement revokes a name, or ends a revocation. Dates are milliseconds since 1970.
///
/// The dates of one name always grow, whatever the clocks of the nodes say, because a redo and a merge compare them.
package struct RevocationEdit: Hashable, Sendable {
    /// One row as the edit has seen it, and as it is to be.
    package struct Write: Hashable, Sendable {
        package let id: ResourceID
        /// Zero if there was no such row.
        package let generation: UInt64
        /// Nil deletes the row.
        package let body: [UInt8]?
    }

    /// Empty if the list says so already.
    package private(set) var writes: [Write] = []

    /// `count` is the number of names that the placement has revoked.
    package init(revoking name: String, reason: String, now: Int64, count: Int, read: (ResourceID) -> Resource?)
        throws(KMSError)
    {
        try Revocation.check(subject: name, reason: reason)
        guard Revocation.isName(name) else {
            throw KMSError(.invalidRequest, "a placement revokes only SPIFFE IDs: revoke a key for all nodes")
        }
        guard read(Revocation.id(of: name)) == nil else { return }
        guard count < Revocation.most else { throw KMSError(Refusal(.tooManyRevocations, .count(Revocation.most))) }
        let lift = read(Revocation.id(.liftedName, of: name))
        let entry = Revocation(subject: name, reason: reason, revokedAt: Self.date(now, after: lift))
        writes = [Write(id: Revocation.id(of: name), generation: 0, body: entry.body)]
        if let lift { writes.append(Write(id: lift.id, generation: lift.generation, body: nil)) }
    }

    /// `lifts` are all rows of the kind `liftedName`. The oldest one goes when there are too many.
    package init(lifting name: String, now: Int64, lifts: [Resource], read: (ResourceID) -> Resource?) {
        guard let revoked = read(Revocation.id(of: name)) else { return }
        let id = Revocation.id(.liftedName, of: name)
        let lift = Revocation(subject: name, reason: "", revokedAt: Self.date(now, after: revoked))
        writes = [
            Write(id: revoked.id, generation: revoked.generation, body: nil),
            Write(id: id, generation: read(id)?.generation ?? 0, body: lift.body),
        ]
        let others = lifts.filter { $0.id != id }
        guard others.count >= Lift.most, let oldest = others.min(by: { $0.generation < $1.generation }) else { return }
        writes.append(Write(id: oldest.id, generation: oldest.generation, body: nil))
    }

    /// The edit as one log entry.
    package var changes: [ResourceChange] {
        writes.map { write in
            guard let body = write.body else { return .delete(write.id, expectedGeneration: write.generation) }
            return .put(Resource(write.id, body: body), expectedGeneration: write.generation)
        }
    }

    private static func date(_ now: Int64, after earlier: Resource?) -> Int64 {
        let last = earlier.flatMap(Revocation.init(stored:))?.revokedAt ?? -1
        return min(max(now, last + 1), Milliseconds.latest - 1)
    }
}
