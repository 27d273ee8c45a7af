/// Decides what a merge does with one key of a source. The rules are in `docs/design/recovery.md`.
package struct KeyMerge: Sendable {
    /// Why versions stay in the source.
    package enum Obstacle: Hashable, Sendable {
        /// Only the last version of a key can be pending, so nothing is added behind one.
        case rotationPending
        case tooManyVersions
        case tooManyPartners
        /// Even the name for a merged key is taken.
        case nameTaken
        /// The placement has the ID for a key of another kind or tenant, or for the copy of a partner's key.
        case otherKey
    }

    /// Bytes of versions after which an entry ends.
    private static let runBytes = 8 << 10

    /// The key as the source has it.
    package let saved: Key
    /// The name that it has in the placement.
    package private(set) var name: KeyName
    /// The numbers that the source's versions have in the placement. Those that stay in the source have none.
    package private(set) var numbers: [KeyVersionNumber: KeyVersionNumber] = [:]
    package private(set) var obstacle: Obstacle?
    /// What is written, in this order. Empty if the placement lacks nothing. Each goes through `step(of:wrap:)`.
    package private(set) var parts: [Key] = []

    /// Nil if the placement lacks the key.
    let present: Key?
    private let isArriving: Bool
    /// The source's versions that the placement lacks, under their numbers in the source.
    private(set) var missing: [KeyVersion] = []

    /// - Parameters:
    ///   - saved: the whole key, after `keepCacheHistory` with the source's tenant.
    ///   - present: the placement's key with the same ID.
    ///   - isArriving: whether an interrupted merge has begun that key.
    ///   - tenant: the placement's tenant of the key.
    ///   - isTaken: whether a key, an alias or a subscription of the placement has the name.
    ///   - haveSameMaterial: compares a version of the placement with one of the source. Neither is destroyed.
    package init<Failure>(
        _ saved: Key, into present: Key?, isArriving: Bool, of tenant: Tenant?, isTaken: (KeyName) -> Bool,
        haveSameMaterial: (_ own: KeyVersion, _ saved: KeyVersion) throws(Failure) -> Bool
    ) throws(Failure) {
        self.saved = saved
        self.present = present
        self.isArriving = isArriving
        name = present?.name ?? (isTaken(saved.name) ? saved.name.merged(saved.id) : saved.name)
        guard present?.isSameKey(as: saved) ?? !isTaken(name) else {
            missing = saved.versions
            obstacle = present == nil ? .nameTaken : .otherKey
            return
        }
        let candidates = Dictionary(grouping: present?.versions ?? [], by: \.originalNumber)
        for version in saved.versions {
            // Equal material under another original number does not open this version's ciphertexts.
            for own in candidates[version.originalNumber] ?? [] where numbers[version.number] == nil {
                let isDestroyed = own.wrapped == nil || version.wrapped == nil
                let isSame = isDestroyed ? own.createdAt == version.createdAt : try haveSameMaterial(own, version)
                if isSame { numbers[version.number] = own.number }
            }
            if numbers[version.number] == nil { missing.append(version) }
        }
        obstacle = findObstacle()
        guard obstacle != .tooManyPartners else { return }
        let versions = versionsWithNews() + (obstacle == nil ? numberMissingVersions() : [])
        guard !versions.isEmpty || hasNewsOfKey(under: tenant) else { return }
        let head = head
        parts = (versions.isEmpty ? [[]] : versions.runs(of: Self.runBytes)).map { run in
            var part = head
            part.versions = run
            return part
        }
    }

    /// The entry for one of `parts`. `wrap` returns the material of a version of the source, wrapped for its number in
    /// the placement under the tenant's newest key.
    package func step<Failure>(
        of part: Key,
        wrap: (_ saved: KeyVersionNumber, _ number: KeyVersionNumber) throws(Failure) -> WrappedKeyMaterial
    ) throws(Failure) -> MergeStep {
        var wrapped = part
        for (place, version) in part.versions.enumerated() where version.wrapped != nil {
            guard let origin = missing.first(where: { numbers[$0.number] == version.number }) else { continue }
            wrapped.versions[place].wrapped = try wrap(origin.number, version.number)
        }
        return .key(wrapped)
    }

    /// Whether the placement had every version of the source's key, live or destroyed.
    package var hasAllVersions: Bool { missing.isEmpty }

    /// Whether an added version must not work, because the placement has ended the whole key.
    var addsToEndedKey: Bool {
        guard let present, present.versions.allSatisfy(\.state.isEnding) else { return false }
        // The first versions of a key may have arrived destroyed, and then the placement has ended nothing.
        return !isArriving || !saved.versions.prefix(present.versions.count).allSatisfy(\.state.isEnding)
    }

    private var head: Key {
        var key = saved
        key.name = name
        if present == nil, name != saved.name {
            // Policies select by patterns and tags, so nobody can tell who may use the key under its new name.
            key.isEnabled = false
            key.transit.spelling = ""
        }
        return key
    }

    private func findObstacle() -> Obstacle? {
        guard var key = present else { return nil }
        key.publications += saved.publications.filter { present?.publication(to: $0.partner) == nil }
        guard key.hasRoomForPublications else { return .tooManyPartners }
        guard !missing.isEmpty else { return nil }
        guard key.versions.count + missing.count <= Key.maximumVersions else { return .tooManyVersions }
        return key.canFinishRotation ? .rotationPending : nil
    }

    private func hasNewsOfKey(under tenant: Tenant?) -> Bool {
        guard let present else { return false }
        return saved.caching.longestAge > present.longestCacheAge(tenant: tenant)
            || saved.publications.contains { present.publication(to: $0.partner) == nil }
    }

    /// The shared versions of which the source knows more, without their material.
    private func versionsWithNews() -> [KeyVersion] {
        saved.versions.compactMap { version in
            guard var key = present, let own = numbers[version.number].flatMap(key.version) else { return nil }
            var news = version.renumbered(own.number, createdAt: own.createdAt)
            news.wrapped = nil
            key.absorbFacts(of: news, now: 0)
            return key == present ? nil : news
        }
    }

    /// A number goes to the version that has it in the source. Only a number that none has goes to another one.
    private mutating func numberMissingVersions() -> [KeyVersion] {
        var waiting = missing
        var added: [KeyVersion] = []
        while !waiting.isEmpty {
            let next = KeyVersionNumber(UInt32((present?.versions.count ?? 0) + added.count + 1))
            let version = waiting.remove(at: waiting.firstIndex { $0.number == next } ?? 0)
            numbers[version.number] = next
            added.append(version.renumbered(next, createdAt: version.createdAt))
            if addsToEndedKey, !version.state.isEnding { added[added.count - 1].state = .suspended }
        }
        return added
    }
}

extension KeyName {
    /// `NAME.merged-ID`, with as much of the name as fits.
    package func merged(_ id: KeyID) -> KeyName {
        let suffix = ".merged-\(id)"
        return replacingKey(with: String(original.key.prefix(128 - suffix.utf8.count)) + suffix)
    }
}

extension Key {
    /// A disabled key activates no version, so a merge that waited for it would never end.
    var canFinishRotation: Bool { pendingVersion != nil && isEnabled }

    /// The pending version goes on opening what another history may have protected with it.
    mutating func callOffRotation(now: Int64) {
        guard let place = pendingVersion.flatMap({ position(of: $0.number) }) else { return }
        versions[place].state = .deactivated
        versions[place].deactivatedAt = now
    }

    /// Whether both rows can come from one creation. A deletion or an earlier merge may have changed the name.
    func isSameKey(as saved: Key) -> Bool {
        id == saved.id && tenant == saved.tenant && specification == saved.specification && origin == nil
    }
}

extension KeyVersion {
    /// This version under another number. It remembers the number that its ciphertexts name.
    fileprivate func renumbered(_ next: KeyVersionNumber, createdAt date: Int64) -> KeyVersion {
        var version = self
        version.number = next
        version.createdAt = date
        version.madeAs = originalNumber == next ? nil : originalNumber
        return version
    }
}

extension [KeyVersion] {
    /// Cuts the versions into runs for log entries. A run ends once it has this many bytes.
    package func runs(of limit: Int) -> [[KeyVersion]] {
        var runs: [[KeyVersion]] = []
        var bytes = limit
        for version in self {
            if bytes >= limit {
                runs.append([])
                bytes = 0
            }
            runs[runs.count - 1].append(version)
            bytes += version.estimatedSize
        }
        return runs
    }
}
