// The rules of the state machines, for code that checks a request before it proposes a command. Each function throws
// the error that the caller would get from apply.

extension KeyName {
    /// Throws `invalidRequest` unless `key` may be the third part of a name.
    package init(placement: PlacementName, tenant: TenantName, key: String) throws(KMSError) {
        self = try Self.orDeleted(key) { key throws(Refusal) in
            try KeyName(placement: placement, tenant: tenant, validating: key)
        }
    }

    /// Reads `placement/tenant/key`. Throws `invalidRequest` that says which part is wrong.
    package init(parsing text: String) throws(KMSError) {
        self = try Self.orDeleted(text) { text throws(Refusal) in try KeyName(validating: text) }
    }
}

extension PlacementName {
    /// Throws `invalidRequest` unless the text is a name.
    package init(_ text: String) throws(KMSError) {
        do { self = try Self(validating: text) } catch { throw KMSError(error) }
    }
}

extension TenantName {
    /// Throws `invalidRequest` unless the text is a name.
    package init(_ text: String) throws(KMSError) {
        do { self = try Self(validating: text) } catch { throw KMSError(error) }
    }
}

extension PrincipalPattern {
    /// Throws `invalidRequest` unless the text is a SPIFFE id, in which a `*` may stand for a path segment.
    package init(parsing text: String) throws(KMSError) {
        do { self = try Self(validating: text) } catch { throw KMSError(error) }
    }
}

extension FeatureLevel {
    /// Throws unless the level in force has the behaviour.
    package static func require(_ wanted: UInt32, inForce level: UInt32) throws(KMSError) {
        do { try validate(wanted, inForce: level) } catch { throw KMSError(error) }
    }
}

extension KeyTag {
    /// The tags in order of their keys. Throws `invalidRequest` for too many, too long, unprintable or repeated ones.
    package static func checked(_ tags: [KeyTag]) throws(KMSError) -> [KeyTag] {
        do { return try validated(tags) } catch { throw KMSError(error) }
    }
}

extension KeySpecification {
    /// Throws unless a group at this feature level can have such a key.
    package func check(featureLevel: UInt32) throws(KMSError) {
        do { try validate(featureLevel: featureLevel) } catch { throw KMSError(error) }
    }
}

extension KeyStateMachine {
    /// Throws unless the key can have this floor.
    package static func checkFloor(_ floor: KeyVersionNumber, of key: Key) throws(KMSError) {
        do { try validateFloor(floor, of: key) } catch { throw KMSError(error) }
    }
}

extension Policy {
    /// Throws unless every program of this level reads and judges the policy alike.
    package func requireKnown(at level: UInt32) throws(KMSError) {
        do { try validateActions(at: level) } catch { throw KMSError(error) }
    }
}

extension Grant {
    /// Throws `invalidRequest` unless the grant is well-formed and has not ended.
    package func check(at now: Int64) throws(KMSError) {
        do { try validate(at: now) } catch { throw KMSError(error) }
    }
}

extension RateLimit {
    /// Throws unless the subject is of this scope and placement.
    package static func check(_ subject: String, of scope: Scope, in placement: PlacementName) throws(KMSError) {
        do { try validate(subject, of: scope, in: placement) } catch { throw KMSError(error) }
    }
}

extension Revocation {
    /// Throws for a subject that no certificate can have, and for a reason that is not one short line.
    package static func check(subject: String, reason: String = "") throws(KMSError) {
        do { try validate(subject: subject, reason: reason) } catch { throw KMSError(error) }
    }
}
