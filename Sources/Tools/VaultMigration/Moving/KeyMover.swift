import ClientAPI
import FoundationEssentials
import KeyCrypto
import KeyModel
import Retrying

/// Moves the keys of one transit mount.
struct KeyMover: ItemMover {
    /// A node needs up to a second to test the primes of one version.
    private static let rsaVersionsPerImport = 4
    /// Longer than the default `maxStaleness`, after which an absent holder no longer delays a new version.
    private static let activationPatience = Duration.seconds(90)

    let migration: Migration
    let mount: MountPlan
    let source: Digest

    func path(of name: String) -> String { "\(mount.source.path)/keys/\(name)" }

    func prepare(reporting report: inout MigrationReport) async throws -> [String] {
        // Claviger is listed first, so nothing that another run moves meanwhile looks as if the source had lost it.
        let present =
            mount.isNew ? [] : try await migration.client.listTransitKeys(in: migration.tenant, mount: mount.target)
        let names = try await migration.source.list("\(mount.source.path)/keys")
        let listed = Set(names.map { Array($0.utf8) })
        for name in present where !listed.contains(Array(name.utf8)) {
            let here = try await migration.client.describeTransitKey(transitName(name))
            guard Origin(Array(here.key.origin))?.source == source else { continue }
            report.add(Problem(.goneAtSource, "the source no longer has this key"), at: path(of: name))
        }
        if let problem = try await upsertProblem() { report.add(problem, at: "\(mount.source.path)/") }
        return names
    }

    /// Claviger has no such setting for a mount, because rights alone decide whether an encryption creates a key.
    private func upsertProblem() async throws -> Problem? {
        do {
            let settings = try await migration.source.read("\(mount.source.path)/config/keys")
            guard try settings?.flag("disable_upsert") == true else { return nil }
            return Problem(.disabledUpsert, "disable_upsert does not move, so encrypt can create a missing key")
        } catch SourceError.unsupportedPath {
            // Older versions of Vault lack the setting.
            return nil
        } catch let error as SourceError {
            let cause = try Problem(from: error).detail
            return Problem(.disabledUpsert, "disable_upsert does not move, and was not read: \(cause)")
        }
    }

    func move(_ name: String, outcome: inout ItemOutcome) async throws {
        guard SourcePath.isPlainName(name) else { throw Problem(.beyondLimits, "no URL can name this key") }
        // Claviger is read first, so the source is never older than what another run has moved.
        let here = try await settled(name)
        outcome.generation = here.key.generation
        guard let fields = try await migration.source.read(path(of: name)) else {
            throw Problem(.unreadable, "the source lists it, and no longer has it")
        }
        let key = try SourceKey(fields)
        let type = try KeyPlan.type(of: key)
        let exported = try await ExportedKey(name, in: mount.source.path, type: type, from: migration.source)
        let candidate = KeyPlan.Candidate(
            key: key, type: type, fingerprints: try exported.fingerprints(of: key.settings.floor...key.latestVersion),
            source: source, encrypts: migration.options.encryptingKeys.contains("\(mount.source.path)/\(name)"),
            placement: String(migration.tenant.prefix { $0 != "/" }))
        let plan = try KeyPlan(candidate, here: here)
        outcome.problems = plan.problems
        if here.hasKey {
            let states = try await migration.client.describeKey(here.key.key, confirmed: true)
            outcome.problems += KeyPlan.unusable(states, servedAs: key)
        }

        var request = Claviger_V1_ImportTransitKeyRequest()
        request.name = transitName(name)
        request.algorithm = plan.algorithm
        request.purpose = plan.purpose
        request.derived = key.isDerived
        request.wrappingKey = migration.wrappingKey.name
        var origin = here.key.origin
        var newest = here.key.versions.last?.number
        let problems = outcome.problems
        let chunkSize = if case .rsa = type { Self.rsaVersionsPerImport } else { TransitCommand.maximumVersions }
        outcome.problems = problems + Self.lag(from: newest, of: plan)
        for start in stride(from: 0, to: plan.versions.count, by: chunkSize) {
            let chunk = plan.versions.dropFirst(start).prefix(chunkSize)
            var addition = request
            // Only a new key gets its settings in the same step as its versions. For any other key the node would
            // write them later, and could fail after the versions have arrived.
            if newest == nil {
                addition = try adding(settingsOf: plan, through: chunk.last ?? .max, to: request)
                addition.awaitedVersion = key.latestVersion
                origin = addition.origin
            }
            if !migration.options.isDryRun {
                addition.versions = try await wrapped(chunk, of: exported, created: key.created)
            }
            let imported = try await send(addition, outcome: &outcome)
            outcome.versions += chunk.count
            newest = chunk.last
            outcome.problems = problems + Self.lag(from: newest, of: plan)
            guard var imported else { continue }
            if Self.hasPendingImport(imported) { imported = try await settled(name).key }
            outcome.generation = imported.generation
            // The generation may include what a second run has added since.
            guard imported.versions.last?.number == newest else { throw OutdatedPlan() }
        }
        request = try adding(settingsOf: plan, through: .max, to: request)
        if request.origin != origin { _ = try await send(request, outcome: &outcome) }
    }

    /// The finding for a key that stays at the version `newest`, if an error ends its move there.
    private static func lag(from newest: UInt32?, of plan: KeyPlan) -> [Problem] {
        guard let newest, let wanted = plan.versions.last, newest < wanted else { return [] }
        return [Problem(.behind, "Claviger is at version \(newest), and the source is at version \(wanted)")]
    }

    /// Imports on the condition of the outcome's generation. Nil in a dry run.
    private func send(_ request: Claviger_V1_ImportTransitKeyRequest, outcome: inout ItemOutcome) async throws
        -> Claviger_V1_TransitKey?
    {
        var request = request
        request.expectedGeneration = outcome.generation
        var imported: Claviger_V1_TransitKey?
        do throws(ClientError) {
            if !migration.options.isDryRun { imported = try await migration.client.importTransitKey(request) }
        } catch {
            // The version of another writer waits for its activation.
            if error.code == .stale { throw OutdatedPlan() }
            throw error
        }
        outcome.hasMoved = true
        return imported
    }

    /// Describes the key once no imported version waits for a holder. Until then the key accepts no further import, and
    /// its newest version is not in use.
    private func settled(_ name: String) async throws -> Claviger_V1_DescribeTransitKeyResponse {
        let deadline = ContinuousClock.now + Self.activationPatience
        var backoff = Backoff(first: .milliseconds(50), longest: .seconds(2))
        while true {
            let here = try await migration.client.describeTransitKey(transitName(name))
            guard Self.hasPendingImport(here.key) else { return here }
            guard ContinuousClock.now < deadline else {
                throw Problem(.pending, "its newest version has arrived, and waits for a holder that does not answer")
            }
            try await Task.sleep(for: backoff.next())
        }
    }

    private static func hasPendingImport(_ key: Claviger_V1_TransitKey) -> Bool {
        guard let newest = key.versions.last else { return false }
        return newest.fromVault && !newest.destroyed && newest.number > key.latestVersion
    }

    private func transitName(_ name: String) -> Claviger_V1_TransitKeyName {
        var message = Claviger_V1_TransitKeyName()
        message.tenant = migration.tenant
        message.mount = mount.target
        message.name = name
        return message
    }

    /// - Parameter last: the newest version after this call. No setting may exceed it.
    private func adding(settingsOf plan: KeyPlan, through last: UInt32, to request: Claviger_V1_ImportTransitKeyRequest)
        throws -> Claviger_V1_ImportTransitKeyRequest
    {
        var request = request
        var origin = plan.origin
        if var settings = plan.settings {
            settings.minimumEncryptionVersion = min(settings.minimumEncryptionVersion, last)
            request.settings.minDecryptionVersion = settings.floor
            request.settings.minEncryptionVersion = settings.minimumEncryptionVersion
            request.settings.deletionAllowed = settings.allowsDeletion
            request.settings.autoRotateSeconds = plan.autoRotateSeconds
            origin.settings = try Digest(of: settings)
        }
        request.origin = Data(origin.bytes)
        return request
    }

    private func wrapped(_ numbers: ArraySlice<UInt32>, of key: ExportedKey, created: [UInt32: Int64]) async throws
        -> [Claviger_V1_ImportedTransitVersion]
    {
        let encoded = try await migration.wrappingKey.publicKey()
        let recipient = try KeyType.publicKey(parsing: encoded)
        return try numbers.map { number in
            var version = Claviger_V1_ImportedTransitVersion()
            version.number = number
            version.created = created[number] ?? 0
            version.wrappedMaterial = Data(try KeyTransport.wrap(key.material(of: number), to: recipient))
            if let hmacKey = try key.hmacKey(of: number) {
                version.wrappedHmacKey = Data(try KeyTransport.wrap(hmacKey, to: recipient))
            }
            return version
        }
    }
}
