import KeyModel
import KeyReplication
import Testing

/// A placement with marks that merges one source. The bytes of a wrap stand for its material.
extension RestoreFixture {
    static let source = SourceName(backup: "B")
    static let digest = [UInt8](repeating: 7, count: 32)
    static let foreignMark = MarkID(high: 9, low: 9)
    static let foreignTrail = Trail(marks: [Trail.Mark(id: foreignMark, term: 1, first: 10, last: 20)])

    /// An open placement with these rows, in which the merge of `source` has begun.
    static func merging(into items: [BackupItem] = [], then opening: Restoration.Opening = .init()) throws
        -> RestoreFixture
    {
        let group = try RestoreFixture(level: FeatureLevel.markedHistories)
        try group.restore(items, then: opening)
        try group.decide(noting(), .beginMerge(source, digest: digest))
        return group
    }

    static func noting(_ name: SourceName = source, custodians: [String] = [], time: Int64 = 900) -> HistoryCommand {
        var noted = MergeSource(name, digest: digest, end: foreignTrail.end)
        noted.generation = 4
        guard !name.isRemnant else { return .noteRemnant(noted, node: 9, region: "eu-west") }
        if !custodians.isEmpty { noted.epochKeys = [.init(number: EpochNumber(5), checkValue: Array(digest[..<16]))] }
        return .noteBackup(noted, custodians: custodians, time: time)
    }

    /// A key whose versions have these materials, each made at the date of its number. The last one is primary.
    static func key(_ id: UInt64 = 1, named name: String = "orders", of materials: [UInt16]) throws -> Key {
        var key = try key(id, named: name, versions: UInt32(materials.count))
        key.versions = zip(key.versions, materials).map { version, material in
            let bytes = [UInt8(material >> 8), UInt8(material & 255)]
            return KeyVersion(
                number: version.number, state: version.state,
                wrapped: WrappedKeyMaterial(bytes: bytes, wrapping: .tenantKey(.first)), createdAt: Int64(material),
                activatedAt: Int64(material))
        }
        return key
    }

    func decide(_ commands: HistoryCommand..., sourceLocation: SourceLocation = #_sourceLocation) throws {
        try accept(commands.map { .backup(.history($0)) }, sourceLocation: sourceLocation)
    }

    func refusal(ofHistory command: HistoryCommand) throws -> Refusal.Reason? {
        try refusal(of: .backup(.history(command)))
    }

    func refusal(ofMerge step: MergeStep) throws -> Refusal.Reason? {
        try refusal(of: .backup(.merge(step, of: Self.source)))
    }

    func plan(_ saved: Key) -> KeyMerge {
        KeyMerge(saved, into: view) { _, own, theirs in own.wrapped?.bytes == theirs.wrapped?.bytes }
    }

    func steps(of merge: KeyMerge) throws -> [MergeStep] {
        try merge.parts.map { part in
            try merge.step(of: part) { origin, _ in try #require(merge.saved.version(origin)?.wrapped) }
        }
    }

    /// Every entry stands in the log twice. Afterwards a second merge must find nothing to do.
    @discardableResult
    func merge(_ saved: Key, sourceLocation: SourceLocation = #_sourceLocation) throws -> KeyMerge {
        let merge = plan(saved)
        for step in try steps(of: merge) {
            try #require(try refusal(ofMerge: step) == nil, sourceLocation: sourceLocation)
            let once = view.key(saved.id)?.key
            try #require(try refusal(ofMerge: step) == nil, sourceLocation: sourceLocation)
            #expect(view.key(saved.id)?.key == once, sourceLocation: sourceLocation)
        }
        #expect(plan(saved).parts == [], sourceLocation: sourceLocation)
        expectViewOfRows(sourceLocation: sourceLocation)
        return merge
    }
}

extension Key {
    /// As `NUMBER:MATERIAL`, with `/MADEAS` where a version has one.
    var outline: [String] {
        versions.map { "\($0.number):\($0.createdAt)" + ($0.madeAs.map { "/\($0)" } ?? "") }
    }

    mutating func destroyVersion(_ number: Int, at time: Int64 = 500) {
        versions[number - 1].state = .destroyed
        versions[number - 1].wrapped = nil
        versions[number - 1].destruction = Destruction(unusableSince: time)
        versions[number - 1].destruction?.destroyedAt = time
    }
}

extension KeyMerge {
    /// Each finding as its result and its versions.
    var outline: [String] { findings.map { "\($0.result.rawValue) \($0.versions)" } }
}
