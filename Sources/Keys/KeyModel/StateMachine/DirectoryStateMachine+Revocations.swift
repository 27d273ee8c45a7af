import Bytes
import Sovereignty

/// An entry in the list of what nodes refuse: all certificates of a key, or of a name.
package struct Revocation: Hashable, Sendable {
    /// `sha256:` and the hash of a public key, or a SPIFFE id.
    package let subject: String
    package let reason: String
    /// Milliseconds since 1970.
    package let revokedAt: Int64

    /// The most entries of the list.
    package static let most = 1024

    package init(subject: String, reason: String, revokedAt: Int64) {
        self.subject = subject
        self.reason = reason
        self.revokedAt = revokedAt
    }

    /// Throws for a subject that no certificate can have: whoever gave it would feel safe.
    static func validate(subject: String, reason: String) throws(Refusal) {
        let hash = Hexadecimal.decode(String(decoding: subject.utf8.dropFirst(7), as: UTF8.self)) ?? []
        let isKey = hash.count == 32 && NameRules.same(subject, "sha256:" + Hexadecimal.encode(hash))
        let isName =
            NameRules.isPrintable(subject, 1...512) && !subject.utf8.contains(UInt8(ascii: "*"))
            && (try? PrincipalPattern(validating: subject)) != nil
        guard isKey || isName else {
            throw Refusal(.malformedRevocationSubject)
        }
        guard reason.utf8.count <= 200, reason.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }) else {
            throw Refusal(.malformedRevocationReason)
        }
    }
}

/// A revocation that an operator has ended. A disk of another history must not bring it back.
package struct Lift: Hashable, Sendable {
    /// The most that a directory remembers. The oldest goes first.
    package static let most = 128

    package let subject: String
    package let place: TrailPlace

    package init(subject: String, place: TrailPlace) {
        self.subject = subject
        self.place = place
    }
}

extension ClusterRecord {
    /// Notes that the last write has lifted the subject's revocation.
    mutating func noteLift(of subject: String) {
        guard let place = trail.end else { return }
        let others = lifts.filter { !NameRules.same($0.subject, subject) }
        lifts = (others + [Lift(subject: subject, place: place)]).suffix(Lift.most)
    }
}

extension DirectoryStateMachine {
    static func revoke<Table: DirectoryTable>(
        _ subject: String, reason: String, after last: String, record: ClusterRecord, in table: inout Table
    ) throws(Refusal) -> DirectoryOutcome {
        try FeatureLevel.validate(FeatureLevel.reconfiguration, inForce: record.featureLevel)
        try Revocation.validate(subject: subject, reason: reason)
        if record.revocations.contains(where: { NameRules.same($0.subject, subject) }) { return .accepted }
        // Two revocations that each leave a quorum may leave none together.
        guard NameRules.same(record.revocations.last?.subject ?? "", last) else {
            throw Refusal(.revocationsChanged)
        }
        guard record.revocations.count < Revocation.most else {
            throw Refusal(.tooManyRevocations, .count(Revocation.most))
        }
        var next = record
        next.revocations.append(Revocation(subject: subject, reason: reason, revokedAt: record.clock))
        table.setCluster(next)
        return .accepted
    }

    static func unrevoke<Table: DirectoryTable>(
        _ subject: String, record: ClusterRecord, in table: inout Table
    ) throws(Refusal) -> DirectoryOutcome {
        try FeatureLevel.validate(FeatureLevel.reconfiguration, inForce: record.featureLevel)
        var next = record
        next.revocations.removeAll { NameRules.same($0.subject, subject) }
        table.setCluster(next)
        return .accepted
    }
}
