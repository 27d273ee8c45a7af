package import ClientAPI
import StrictJSON

/// One run that moves the keys and secrets of a Vault or OpenBao into a tenant.
///
/// It keeps no state of its own: each item's plan follows from what the two sides have now. So a run can be repeated,
/// killed, or started twice.
package struct Migration: Sendable {
    /// What the operator has chosen.
    package struct Options: Sendable {
        /// Empty for all mounts.
        package var mounts: [MountSelection] = []
        /// The RSA keys that encrypt, as `MOUNT/NAME` at the source.
        package var encryptingKeys: [String] = []
        /// Nil for the tenant's default one, which is created if it is missing.
        package var wrappingKey: String?
        /// Whether a secret moves although one of its name was removed in Claviger.
        package var reimportsRemoved = false
        package var isDryRun = false

        package init() {}
    }

    /// Receives the path of a mount, how many of its items are done, and how many it has.
    package typealias Progress = (_ mount: String, _ done: Int, _ total: Int) -> Void

    /// Enough to hide the round trips, and few enough to leave the source to its applications.
    private static let concurrentItems = 8

    let source: SourceConnection
    let client: FailoverClient
    /// As `placement/tenant`.
    let tenant: String
    let options: Options
    let wrappingKey: WrappingKey

    package init(from source: SourceConnection, to tenant: String, client: FailoverClient, options: Options) {
        self.source = source
        self.client = client
        self.tenant = tenant
        self.options = options
        wrappingKey = WrappingKey(named: options.wrappingKey, in: tenant, client: client)
    }

    /// Moves what can move. It throws only if one of the two sides cannot be used at all.
    package func run(progress: Progress) async throws -> MigrationReport {
        var report = MigrationReport(source: source.address.description, tenant: tenant, dryRun: options.isDryRun)
        var present = try await presentMounts()
        let earlier = present
        let listing = try await sourceMounts()
        let selected = try selectedMounts(of: listing, reporting: &report)
        var compared: [String: Set<String>] = [:]
        try await checkEncryptingKeys(among: selected.map(\.mount))
        for (mount, target) in selected {
            do {
                let plan = try MountPlan(mount, to: target, among: present)
                if plan.isNew { present.append(try await add(plan)) }
                compared[target] = Set(try await move(plan, reporting: &report, progress: progress))
            } catch {
                report.add(try Problem(from: error), at: "\(mount.path)/")
            }
        }
        if options.mounts.isEmpty, listing.isWhole {
            let strays = try StrayItems(of: self, beside: listing.mounts)
            for mount in earlier {
                let problem = try await strays.problem(in: mount, except: compared[mount.path] ?? [])
                if let problem { report.add(problem, at: "\(mount.path)/") }
            }
        }
        for (path, problem) in try await AccessInventory(of: source).findings { report.add(problem, at: path) }
        return report
    }

    // MARK: - Mounts

    /// This is the first call to Claviger. Below feature level 5 no policy can name its action.
    private func presentMounts() async throws(ClientError) -> [Claviger_V1_Mount] {
        do {
            return try await client.listMounts(in: tenant)
        } catch {
            guard error.code == .permissionDenied else { throw error }
            var refusal = error
            refusal.message +=
                "; a policy can allow a migration from feature level 5 on, so finish an upgrade first with "
                + "`claviger federation upgrade`"
            throw refusal
        }
    }

    private func sourceMounts() async throws -> (mounts: [SourceMount], isWhole: Bool) {
        do {
            return try await source.mounts()
        } catch let error as SourceError {
            throw MigrationFailure("the mounts of \(source.address) cannot be read: \(try Problem(from: error).detail)")
        }
    }

    private func selectedMounts(
        of listing: (mounts: [SourceMount], isWhole: Bool), reporting report: inout MigrationReport
    ) throws -> [(mount: SourceMount, target: String)] {
        guard options.mounts.isEmpty else {
            return try options.mounts.map { selection in
                guard let mount = listing.mounts.first(where: { $0.path == selection.source }) else {
                    throw MigrationFailure("the source shows the token no mount at \(selection.source)/")
                }
                return (mount, selection.target)
            }
        }
        if !listing.isWhole {
            let detail = "the token lacks `read` on \(SourceMount.mountsPath), so there may be further mounts"
            report.add(Problem(.denied, detail), at: SourceMount.mountsPath)
        }
        let mounts = listing.mounts.filter { $0.engine != .builtIn }
        if mounts.isEmpty, listing.isWhole {
            report.add(Problem(.nothingToMove, "the source has no secrets engine"), at: SourceMount.mountsPath)
        }
        return mounts.map { ($0, $0.path) }
    }

    /// A key's purpose is final, so a mistyped name must stop the run before the right key arrives for signing.
    private func checkEncryptingKeys(among mounts: [SourceMount]) async throws {
        for named in options.encryptingKeys {
            let parts = named.split(separator: "/", omittingEmptySubsequences: false)
            let mount = parts.dropLast().joined(separator: "/")
            var type: String?
            if mounts.contains(where: { $0.path == mount && $0.engine == .transit }), SourcePath.isPlain(named) {
                do {
                    type = try await source.read("\(mount)/keys/\(parts[parts.count - 1])")?["type"]?.text
                } catch let error as SourceError {
                    throw MigrationFailure("\(named) cannot be read: \(try Problem(from: error).detail)")
                }
            }
            guard type?.hasPrefix("rsa-") == true else {
                throw MigrationFailure("--rsa-encrypt \(named) is not MOUNT/NAME of an RSA key in a selected mount")
            }
        }
    }

    private func add(_ plan: MountPlan) async throws -> Claviger_V1_Mount {
        var mount = Claviger_V1_Mount()
        mount.path = plan.target
        mount.engine = plan.engine
        guard !options.isDryRun else { return mount }
        do throws(ClientError) {
            try await client.addMount(plan.target, engine: plan.engine, description: plan.description, in: tenant)
        } catch {
            // A second run may have been faster.
            guard error.code == .alreadyExists else { throw error }
            let present = try await client.listMounts(in: tenant)
            guard try !MountPlan(plan.source, to: plan.target, among: present).isNew else { throw error }
        }
        return mount
    }

    // MARK: - Items

    /// Returns the names of the items that the source lists.
    private func move(
        _ mount: MountPlan, reporting report: inout MigrationReport, progress: Progress
    ) async throws -> [String] {
        let id = try Digest(of: Array(mount.source.uuid.utf8))
        var mover: any ItemMover =
            if mount.source.engine == .transit {
                KeyMover(migration: self, mount: mount, source: id)
            } else {
                SecretMover(migration: self, mount: mount, source: id)
            }
        let names = try await mover.prepare(reporting: &report)
        let outcomes = try await Self.outcomes(of: names, by: mover) { progress(mount.source.path, $0, names.count) }
        var counts = MigrationReport.Mount(
            source: mount.source.path, target: mount.target, engine: mount.source.engine.rawValue, added: mount.isNew)
        var shared: [Problem] = []
        for (name, outcome) in zip(names, outcomes) {
            counts.add(outcome)
            for problem in outcome.problems {
                if !problem.reason.isAlikeForAllKeys {
                    report.add(problem, at: mover.path(of: name))
                } else if !shared.contains(problem) {
                    shared.append(problem)
                }
            }
        }
        for problem in shared { report.add(problem, at: "\(mount.source.path)/") }
        report.mounts.append(counts)
        return names
    }

    /// In the order of the names. `progress` gets the number of those that are done.
    private static func outcomes(of names: [String], by mover: any ItemMover, progress: (Int) -> Void) async throws
        -> [ItemOutcome]
    {
        try await withThrowingTaskGroup(of: Numbered.self) { group in
            var outcomes = [ItemOutcome](repeating: ItemOutcome(), count: names.count)
            var waiting = names.indices[...]
            for done in names.indices {
                progress(done)
                while waiting.startIndex - done < concurrentItems, let index = waiting.popFirst() {
                    let name = names[index]
                    group.addTask { Numbered(index: index, outcome: try await ItemOutcome(moving: name, by: mover)) }
                }
                if let finished = try await group.next() { outcomes[finished.index] = finished.outcome }
            }
            progress(names.count)
            return outcomes
        }
    }

    private struct Numbered: Sendable {
        let index: Int
        let outcome: ItemOutcome
    }
}
