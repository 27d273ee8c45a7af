import KeyModel

/// What partners may still do. None of their caches outlasts the lease, so a copy's end is theirs too.
extension Reach {
    /// The partner's copy, unless it lacks these versions or has said that it has stopped using them.
    func copy(under publication: Publication, of versions: [KeyVersion]) -> [Remainder] {
        let partner = publication.partner
        let mayServe = versions.contains { version in
            version.delivery(to: partner).map { !$0.isWiped && $0.unusableSince == nil } ?? false
        }
        guard mayServe, let end = publication.lease?.date, end > now else { return [] }
        let remainder = Remainder(.partner, partner, until: end) {
            "the copy at partner \(partner) follows at its next pull: if that partner is cut off, it serves until "
                + "its lease ends at \($0)"
        }
        return [remainder]
    }

    /// The copies of a partner that gets no further lease.
    func copies(at partner: String, of keys: [Key]) -> [Remainder] {
        let ends = keys.filter { $0.mayHaveCopy(at: partner) }
            .compactMap { $0.publication(to: partner)?.lease?.date }.filter { $0 > now }
        guard let end = ends.max() else { return [] }
        let remainder = Remainder(.partner, partner, until: end) {
            "partner \(partner) may go on using \(Self.copies(ends.count)) until its lease ends at \($0), unless it "
                + "learns of a revocation first"
        }
        return [remainder]
    }

    /// A lease binds only an honest partner, so a copy counts until its wipe is on record.
    func keptMaterial(_ partner: String, _ keys: [Key]) -> [Remainder] {
        guard keys.contains(where: { $0.mayHaveCopy(at: partner) }) else { return [] }
        let text =
            "partner \(partner) has the versions that it was given until it has wiped them: see `claviger publication "
            + "list`"
        return [Remainder(.partner, partner, withoutEnd: text)]
    }

    func remainders(ofPublicationOf key: Key, to partner: String) -> [Remainder] {
        guard let publication = key.publication(to: partner) else { return [] }
        guard publication.state != .active else { return copy(under: publication, of: key.versions) }
        return copies(at: partner, of: [key]) + keptMaterial(partner, [key])
    }

    func endedPublications(of key: Key) -> [Remainder] {
        key.publications.filter { $0.state != .active }.flatMap { remainders(ofPublicationOf: key, to: $0.partner) }
    }

    func ownCopies(from partner: String) -> [Remainder] {
        let origins = copies.compactMap(\.origin).filter { $0.partner == partner && !$0.isLeaseOver(at: now) }
        guard let end = origins.compactMap(\.lease?.date).max() else { return [] }
        let remainder = Remainder(.copies, partner, until: end) {
            "this placement serves \(Self.copies(origins.count)) of keys of partner \(partner) until the lease ends at "
                + "\($0): end that with `claviger subscription remove`"
        }
        return [remainder]
    }

    /// The policies of a placement do not reach its partners, whose leases are renewed whatever they say.
    var publications: [Remainder] {
        let active = publishedKeys.flatMap(\.publications).filter { $0.state == .active }.map(\.partner)
        return Set(active).sorted().map { partner in
            Remainder(
                .partner, partner,
                withoutEnd: "no policy reaches the copies at partner \(partner), which serve until `claviger "
                    + "publication revoke` ends them")
        }
    }

    /// A copy that is cut off keeps its cache policy.
    func copiesOfCachedKey(_ key: Key) -> [Remainder] {
        guard key.caching.longestAge > 0 else { return [] }
        return key.publications.flatMap { copy(under: $0, of: key.versions) }
    }

    private static func copies(_ count: Int) -> String { count == 1 ? "1 copy" : "\(count) copies" }
}
