import Administration
import Backup
import ClientAPI
import HistoryMessages
import KeyModel
import NIOCore
import ObjectStorage
import ProgramSupport
import RecoveryPlanning

/// Collects the facts for a plan: from the nodes each time, and from backup locations and audit exports once.
final class RecoveryCollector {
    /// The federation at one moment.
    struct Picture {
        /// Nil if no node that answers has a directory.
        var survey: FederationSurvey?
        var facts = DisasterFacts()
        /// Of the placements that have a majority, at feature level `markedHistories`.
        var histories: [String: KnownHistory] = [:]

        var directoryTrail: Trail { survey.map { Trail($0.federation.directoryTrail) } ?? Trail() }
    }

    private let inputs: RecoveryInputs
    /// By placement; the empty name stands for the directory.
    private var records: [String: AuditEvidence] = [:]
    private var backups: [String: [(place: BackupPlace, location: ObjectLocation)]] = [:]

    init(_ inputs: RecoveryInputs) { self.inputs = inputs }

    func evidence(of placement: String) throws -> AuditEvidence {
        if let known = records[placement] { return known }
        let read = try AuditEvidence.read(inputs.exports, placement: placement)
        records[placement] = read
        return read
    }

    /// Nil unless a picture has had the backup.
    func location(ofBackup id: String, of placement: String) -> ObjectLocation? {
        backups[placement]?.first { $0.place.id == id }?.location
    }

    /// The furthest backup that is behind this one.
    func backup(before id: String, of placement: String) -> String? {
        let places = backups[placement]?.map(\.place) ?? []
        guard let own = places.first(where: { $0.id == id }) else { return nil }
        let isBefore = { (left: BackupPlace, right: BackupPlace) in
            (left.position, left.id) < (right.position, right.id)
        }
        return places.filter { isBefore($0, own) }.max(by: isBefore)?.id
    }

    func picture(_ client: FailoverClient, orders: DisasterOrders) async throws -> Picture {
        var picture = Picture(survey: try await FederationSurvey.takeEvenIfFenced(client))
        guard let survey = picture.survey else { return picture }
        // A caller without the right to ask learns nothing, which must not read as the loss of every node.
        if survey.federation.groups.isEmpty { _ = try survey.answers[survey.federation.answeredBy]?.get() }
        picture.facts = survey.disasterFacts
        picture.facts.orders = orders
        if let name = orders.placement, !picture.facts.placements.contains(where: { $0.name == name }) {
            throw CommandFailure("there is no placement '\(name)': check the name, or apply a topology that has it")
        }
        for (place, placement) in picture.facts.placements.enumerated()
        where placement.name == orders.placement ?? placement.name {
            picture.facts.placements[place] = try await completed(placement, of: survey, client, into: &picture)
        }
        try noteStrangers(in: &picture)
        // A wrong path must not read as a federation that has lost nothing.
        guard inputs.locations.isEmpty || backups.values.contains(where: { !$0.isEmpty }) else {
            let wanted = orders.placement.map { "placement \($0)" } ?? "any placement that this federation has"
            throw CommandFailure(
                "--backups: there is no backup of \(wanted): name the location that `backup create` got with --to, and "
                    + "apply the topology first. If you have no backups, omit the option")
        }
        return picture
    }

    private func noteStrangers(in picture: inout Picture) throws {
        let ancestry = Ancestry(
            own: picture.directoryTrail.root, ledgers: picture.histories.values.map(\.ledger),
            replacesAnother: inputs.succession != nil)
        picture.facts.exportsOfStrangers = try evidence(of: "").filesOfStrangers(to: ancestry)
        for (place, remnant) in picture.facts.directoryRemnants.enumerated() {
            let standing = remnant.root.map { ancestry.standing(of: Provenance(root: $0)) }
            picture.facts.directoryRemnants[place].isOfStranger = standing == .stranger
        }
    }

    /// The placement with what the backups and the exports say of it.
    private func completed(
        _ found: DisasterFacts.Placement, of survey: FederationSurvey, _ client: FailoverClient,
        into picture: inout Picture
    ) async throws -> DisasterFacts.Placement {
        var placement = found
        let name = placement.name
        if placement.group.hasMajority, placement.rows == nil {
            placement.rows = try await rows(ofOlderHoldersOf: name, at: survey.featureLevel, client)
        }
        let places = try await places(of: name, in: survey.federation)
        var history = placement.rows.map { _ in KnownHistory() }
        var survivorEnd: TrailPlace?
        let hasFiles = !places.isEmpty || !inputs.exports.isEmpty || !picture.facts.directoryRemnants.isEmpty
        if hasFiles, placement.rows?.featureLevel ?? 0 >= FeatureLevel.markedHistories {
            let described = try await client.history(of: name, timeout: .seconds(5))
            let known = KnownHistory(described)
            history = known
            survivorEnd = TrailPlace(described.survivorEnd)
            picture.histories[name] = known
            let lost = try evidence(of: name).lostWrites(beside: known, directory: picture.directoryTrail)
            placement.unrepeatedWrites = try await lost.count + lostRevocations(of: name, picture.facts, client)
        }
        var survivor: (position: HistoryPosition, end: TrailPlace?)?
        if !places.isEmpty, placement.rows?.stage == .redoing {
            let origin = try await client.restoreState(of: name, timeout: .seconds(5)).origin
            if origin.isRecovery { survivor = (origin.position, survivorEnd) }
        }
        let orders = picture.facts.orders
        var named = orders.merged + orders.discarded + (placement.rows?.openSources ?? [])
        if case .source(let base) = orders.base { named.append(base) }
        if let successor = placement.rows?.successor { named.append(successor) }
        placement.sources += BackupPlace.sources(among: places, beside: history, survivor: survivor, named: named)
        return placement
    }

    /// The status of a node before 0.4 says nothing of its rows.
    private func rows(ofOlderHoldersOf placement: String, at level: UInt32, _ client: FailoverClient) async throws
        -> DisasterFacts.Rows
    {
        var rows = DisasterFacts.Rows()
        rows.featureLevel = level
        guard level >= FeatureLevel.safeRestores else { return rows }
        let state = try await client.restoreState(of: placement, timeout: .seconds(5))
        rows.stage = Restoration.Stage(name: state.stage)
        rows.isEmpty = state.keys == 0 && state.resources.isEmpty
        if rows.stage == .loading { rows.successor = SourceName(state.backup) }
        return rows
    }

    /// How many certificates the exports have as revoked, and the directory has not.
    private func lostRevocations(of placement: String, _ facts: DisasterFacts, _ client: FailoverClient) async throws
        -> Int
    {
        let evidence = try evidence(of: placement)
        guard facts.directory.hasMajority, !evidence.lostRevocations(revoked: []).isEmpty else { return 0 }
        return evidence.lostRevocations(revoked: try await client.revocations().entries.map(\.subject)).count
    }

    private func places(of placement: String, in federation: Claviger_V1_DescribeFederationResponse) async throws
        -> [BackupPlace]
    {
        if let known = backups[placement] { return known.map(\.place) }
        var found: [(place: BackupPlace, location: ObjectLocation)] = []
        for location in inputs.locations {
            if let absence = location.absence { throw CommandFailure("--backups: \(absence)") }
            let listed = try await BackupArchive.using(location, placement: placement) {
                for damage in try await $0.catalog().damaged {
                    Console.complain("warning: backup \(damage.id) of \(placement) is left out: \(damage.problem)")
                }
                return try await $0.places(for: federation)
            }
            let known = Set(found.map(\.place.id))
            found += listed.filter { !known.contains($0.id) }.map { ($0, location) }
        }
        backups[placement] = found
        return found.map(\.place)
    }
}
