import ClientAPI
import FoundationEssentials
import KeyCrypto
import KeyModel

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
        return names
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
            source: source, encrypts: migration.options.encryptingKeys.contains("\(mount.source.path)/\(name)"))
        let plan = try KeyPlan(candidate, here: here)
        outcome.problems = plan.problems
        guard !plan.versions.isEmpty || plan.settings != nil || !here.key.origin.elementsEqual(plan.origin.bytes)
        else { return }

        let chunkSize = if case .rsa = type { Self.rsaVersionsPerImport } else { TransitCommand.maximumVersions }
        var rest = plan.versions[...]
        repeat {
            var imported = Claviger_V1_TransitKey()
            let chunk = rest.prefix(chunkSize)
            rest = rest.dropFirst(chunk.count)
            if !migration.options.isDryRun {
                var request = try request(for: plan, through: rest.isEmpty ? nil : chunk.last)
                request.name = transitName(name)
                request.derived = key.isDerived
                request.expectedGeneration = outcome.generation
                request.versions = try await wrapped(chunk, of: exported, created: key.created)
                imported = try await send(request)
            }
            outcome.hasMoved = true
            outcome.versions += chunk.count
            if Self.hasPendingImport(imported) { imported = try await settled(name).key }
            outcome.generation = imported.generation
        } while !rest.isEmpty
    }

    private func send(_ request: Claviger_V1_ImportTransitKeyRequest) async throws -> Claviger_V1_TransitKey {
        do throws(ClientError) {
            return try await migration.client.importTransitKey(request)
        } catch {
            // The versions may have arrived, and their settings wait for the activation.
            if error.code == .stale { throw OutdatedPlan() }
            throw error
        }
    }

    /// Describes the key once no imported version waits for a holder. Until then the key accepts no further import, and
    /// its newest version is not in use.
    private func settled(_ name: String) async throws -> Claviger_V1_DescribeTransitKeyResponse {
        let deadline = ContinuousClock.now + Self.activationPatience
        var pause = Duration.milliseconds(50)
        while true {
            let here = try await migration.client.describeTransitKey(transitName(name))
            guard Self.hasPendingImport(here.key) else { return here }
            guard ContinuousClock.now < deadline else {
                throw Problem(.pending, "its newest version has arrived, and waits for a holder that does not answer")
            }
            try await Task.sleep(for: pause)
            pause = min(pause * 2, .seconds(2))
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

    /// - Parameter last: the newest version after this call, if further calls follow. No setting may exceed it.
    private func request(for plan: KeyPlan, through last: UInt32?) throws -> Claviger_V1_ImportTransitKeyRequest {
        var request = Claviger_V1_ImportTransitKeyRequest()
        request.algorithm = plan.algorithm
        request.purpose = plan.purpose
        request.wrappingKey = migration.wrappingKey.name
        var origin = plan.origin
        if var settings = plan.settings {
            settings.minimumEncryptionVersion = min(settings.minimumEncryptionVersion, last ?? .max)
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
        guard !numbers.isEmpty else { return [] }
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
