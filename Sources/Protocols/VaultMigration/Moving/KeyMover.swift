import ClientAPI
import FoundationEssentials
import KeyCrypto
import KeyModel

/// Moves the keys of one transit mount.
struct KeyMover: ItemMover {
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
        let here = try await migration.client.describeTransitKey(transitName(name))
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

        var rest = plan.versions[...]
        repeat {
            let chunk = rest.prefix(TransitCommand.maximumVersions)
            rest = rest.dropFirst(chunk.count)
            if !migration.options.isDryRun {
                var request = try request(for: plan, through: rest.isEmpty ? nil : chunk.last)
                request.name = transitName(name)
                request.derived = key.isDerived
                request.expectedGeneration = outcome.generation
                request.versions = try await wrapped(chunk, of: exported, created: key.created)
                outcome.generation = try await migration.client.importTransitKey(request).generation
            }
            outcome.hasMoved = true
            outcome.versions += chunk.count
        } while !rest.isEmpty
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
