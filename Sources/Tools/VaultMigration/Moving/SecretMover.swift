import ClientAPI
import FoundationEssentials
import KeyModel

/// Moves the secrets of one KV mount.
struct SecretMover: ItemMover {
    let migration: Migration
    let mount: MountPlan
    let source: Digest
    /// The mount's `max_versions` in Claviger.
    var defaultMaximumVersions: UInt32 = 0

    var client: FailoverClient { migration.client }
    private var isVersioned: Bool { mount.source.engine == .versionedSecrets }
    private var mountName: String { "\(migration.tenant)/\(mount.target)" }
    /// Only a dry run leaves a mount absent.
    private var isMountAbsent: Bool { mount.isNew && migration.options.isDryRun }

    func path(of name: String) -> String { "\(mount.source.path)/\(name)" }

    func fullName(of name: String) -> String { "\(mountName)/\(name)" }

    mutating func prepare(reporting report: inout MigrationReport) async throws -> [String] {
        // Claviger is listed first, so nothing that another run moves meanwhile looks as if the source had lost it.
        let present = isMountAbsent ? [] : try await client.listSecrets(in: mountName, recursive: true)
        let listing = try await SecretListing(of: mount.source, from: migration.source)
        for (folder, problem) in listing.unlisted { report.add(problem, at: path(of: folder)) }
        for name in listing.absent(among: present) {
            guard let here = try await describe(name), Origin(Array(here.origin))?.source == source else { continue }
            report.add(Problem(.goneAtSource, "the source no longer has this secret"), at: path(of: name))
        }
        if isVersioned {
            do {
                try await moveDefaults(isUnused: present.isEmpty)
            } catch {
                report.add(try Problem(from: error), at: path(of: "config"))
            }
        } else if !listing.names.isEmpty {
            report.add(Problem(.plainSecrets, "a mount of KV version 1 becomes one of version 2"), at: path(of: ""))
        }
        return listing.names
    }

    /// Defaults can make secrets expire or lose versions, so they never change for a mount that has secrets.
    private mutating func moveDefaults(isUnused: Bool) async throws {
        var present = KVSettings()
        if !isMountAbsent { present = KVSettings(try await client.secretDefaults(ofMount: mountName)) }
        defaultMaximumVersions = present.maximumVersions
        guard let fields = try await migration.source.read(path(of: "config")) else { return }
        let wanted = try KVSettings(fields)
        guard wanted.message != present.message else { return }
        guard isUnused, present.message == KVSettings().message else {
            throw Problem(
                .otherDefaults,
                "the source has max_versions=\(wanted.maximumVersions) cas_required=\(wanted.requiresCheckAndSet) "
                    + "delete_version_after=\(wanted.deleteVersionAfter / 1000)s, and Claviger has other settings")
        }
        try wanted.checkLimits()
        if !migration.options.isDryRun { try await client.setSecretDefaults(wanted.message, ofMount: mountName) }
        defaultMaximumVersions = wanted.maximumVersions
    }

    func move(_ name: String, outcome: inout ItemOutcome) async throws {
        do { _ = try SecretName(parsing: fullName(of: name)) } catch { throw Problem(.beyondLimits, error.message) }
        // Claviger is read first, so the source is never older than what another run has moved.
        let here = try await describe(name)
        outcome.generation = here?.generation ?? 0
        if here == nil, !isMountAbsent, !migration.options.reimportsRemoved {
            let receipts = try await client.secretReceipts(fullName(of: name), version: 0)
            guard !receipts.contains(where: \.removed) else {
                throw Problem(.removedHere, "a secret of this name was removed in Claviger")
            }
        }
        if isVersioned {
            try await moveVersions(of: name, here: here, outcome: &outcome)
        } else {
            try await movePlainValue(of: name, here: here, outcome: &outcome)
        }
    }

    private func describe(_ name: String) async throws(ClientError) -> Claviger_V1_Secret? {
        guard !isMountAbsent else { return nil }
        do {
            return try await client.describeSecret(fullName(of: name))
        } catch {
            guard error.code == .keyNotFound else { throw error }
            return nil
        }
    }

    /// Sends one import, unless this is a dry run, and makes `request` the start of the next one.
    func send(_ request: inout Claviger_V1_ImportSecretRequest, outcome: inout ItemOutcome) async throws {
        if !migration.options.isDryRun { try await client.importSecret(request) }
        outcome.hasMoved = true
        if !request.value.isEmpty { outcome.versions += 1 }
        if request.hasVersion { request.expectedVersion = request.version.number }
        // The answer has no generation, so from here on the current version is the condition.
        request.clearExpectedGeneration()
        request.clearVersion()
        request.value = Data()
    }

    /// An import that fails if the secret has changed since it was described.
    func request(for name: String, here: Claviger_V1_Secret?) -> Claviger_V1_ImportSecretRequest {
        var request = Claviger_V1_ImportSecretRequest()
        request.name = fullName(of: name)
        request.expectedVersion = here?.currentVersion ?? 0
        request.expectedGeneration = here?.generation ?? 0
        return request
    }
}
