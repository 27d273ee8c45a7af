import Administration
import ArgumentParser
import ClientAPI
import KeyJobs
import ProgramSupport

/// The commands of `claviger key` for states, rotation and destruction.
enum KeyLifecycleCommands {
    static let all: [any ParsableCommand.Type] = [
        AutoRotate.self, Usage.self, Floor.self, Deactivate.self, Compromise.self, ScheduleDestroy.self,
        CancelDestroy.self, Destroy.self, ReceiptCommand.self, KeyCacheCommand.self,
    ]

    /// What all changes of state take.
    struct StateOptions: ParsableArguments {
        @OptionGroup var key: KeyOptions

        @Option(help: ArgumentHelp("The version to change. The default is all versions.", valueName: "n"))
        var version: UInt32?

        @Option(help: ArgumentHelp("The reason, which is recorded in the audit log.", valueName: "text"))
        var reason: String?

        @OptionGroup var expected: KeyGeneration

        func run(
            _ method: LifecycleMethod, days: UInt32? = nil, evenIfUsed: Bool = false,
            overriding clusters: [String] = [],
            evenIfCached: Bool = false
        ) async throws {
            let change = { (client: FailoverClient) in
                try await client.changeState(
                    method, of: key.name, version: version, days: days, evenIfUsed: evenIfUsed, overriding: clusters,
                    evenIfCached: evenIfCached, reason: reason ?? "", expectedGeneration: expected.generation)
            }
            let answer: Claviger_V1_KeyResponse
            if method == .cancelDestruction {
                answer = try await key.federation.use(change)
                try key.show(answer)
            } else {
                answer = try await key.withdraw(.keyState, version: version, change)
            }
            for other in answer.key.versions where other.madeAs != 0 && other.madeAs == version {
                Console.complain(
                    "version \(other.number) was also made as version \(other.madeAs), and has not changed. To change "
                        + "it too, repeat this command with --version \(other.number)")
            }
        }
    }

    struct CacheOverride: ParsableArguments {
        @Flag(help: "Proceeds even if callers' caches may still seal under a version. Those messages cannot be opened.")
        var evenIfCached = false
    }

    struct Deactivate: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "deactivate",
            abstract: "Stops encrypting and signing with a key or version. Decrypting and verifying continue.")

        @OptionGroup var change: StateOptions

        func run() async throws { try await change.run(.deactivateKey) }
    }

    struct Compromise: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "compromise", abstract: "Permanently marks a key or version as compromised.")

        @OptionGroup var change: StateOptions

        func run() async throws { try await change.run(.compromiseKey) }
    }

    struct ScheduleDestroy: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "schedule-destroy",
            abstract: "Stops all use of a key or version now, and destroys it after a waiting period.")

        @OptionGroup var change: StateOptions

        @Option(
            help: ArgumentHelp("The waiting period, from 7 to 90 days. (default: 30)", valueName: "d"),
            transform: DurationParser.days)
        var days: UInt32 = 30

        @Flag(help: "Proceeds even if the key was used in the last 7 days.")
        var evenIfUsed = false

        @OptionGroup var overrides: ClusterOverrides
        @OptionGroup var caches: CacheOverride

        func run() async throws {
            try await change.run(
                .scheduleDestruction, days: days, evenIfUsed: evenIfUsed, overriding: overrides.clusters,
                evenIfCached: caches.evenIfCached)
        }
    }

    struct CancelDestroy: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "cancel-destroy", abstract: "Cancels a scheduled destruction.")

        @OptionGroup var change: StateOptions

        func run() async throws { try await change.run(.cancelDestruction) }
    }

    struct Destroy: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "destroy", abstract: "Carries out a scheduled destruction now. This cannot be undone.")

        @OptionGroup var change: StateOptions

        @Flag(help: "Proceeds even if the key was used in the last 7 days.")
        var evenIfUsed = false

        @OptionGroup var overrides: ClusterOverrides
        @OptionGroup var caches: CacheOverride

        func run() async throws {
            try await change.run(
                .destroyKey, evenIfUsed: evenIfUsed, overriding: overrides.clusters, evenIfCached: caches.evenIfCached)
        }
    }

    struct Usage: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "usage", abstract: "Shows who last used each version, and which Kubernetes clusters need it.")

        @OptionGroup var key: KeyOptions

        func run() async throws {
            let row = UsageRow(try await key.federation.use { try await $0.usage(of: key.name) })
            try key.federation.output.item(row, text: row.text(ifEmpty: "no use has been recorded"))
        }
    }

    struct Floor: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "floor", abstract: "Sets the oldest version that may still decrypt or verify.")

        @OptionGroup var key: KeyOptions

        @Option(help: ArgumentHelp("The oldest version that stays usable.", valueName: "n"))
        var version: UInt32

        @Flag(help: "Shows which callers would be affected, and changes nothing.")
        var dryRun = false

        @OptionGroup var overrides: ClusterOverrides
        @OptionGroup var caches: CacheOverride
        @OptionGroup var expected: KeyGeneration

        func run() async throws {
            var floor = KeyFloor(version, isDryRun: dryRun)
            floor.overriddenClusters = overrides.clusters
            floor.evenIfCached = caches.evenIfCached
            let effect = try await key.federation.use {
                try await floor.set(on: key.name, expectedGeneration: expected.generation, by: $0)
            }
            var text = "the floor \(dryRun ? "would be" : "is") version \(version), which affects:\n"
            text += effect.row.hit.text(ifEmpty: "no recorded caller")
            if !effect.row.refusedFor.isEmpty {
                text += "\n\nthe floor would be refused, because of \(effect.row.refusedFor.joined(separator: ", "))"
            }
            if let cached = effect.row.cached { text += "\n\n" + cached.map(\.text).joined(separator: "\n") }
            if effect.isRefusedForCaches { text += "\nuntil then the floor would be refused" }
            try key.federation.output.item(effect.row, text: text)
            effect.row.mayStillServe?.warn()
        }
    }

    struct AutoRotate: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "auto-rotate", abstract: "Shows or sets the limits at which a key rotates automatically.")

        private struct Row: Encodable {
            @Nullable var age: String?
            @Nullable var uses: UInt64?
            @Nullable var bytes: UInt64?
            let inherited: Bool
        }

        @OptionGroup var federation: FederationOptions

        @Argument(help: "A key, or placement/tenant for the default of that tenant's aes-256 keys.")
        var name: String

        @Option(
            help: ArgumentHelp(
                "Rotates when the primary version reaches this age, such as 12h or 90d.", valueName: "time"),
            transform: PeriodArgument.parse)
        var age: PeriodArgument?

        @Option(
            help: ArgumentHelp(
                "Rotates after the primary version has encrypted or signed this many times.", valueName: "n"))
        var uses: UInt64?

        @Option(
            help: ArgumentHelp(
                "Rotates after the primary version has encrypted or signed this many bytes.", valueName: "n"))
        var bytes: UInt64?

        @Flag(help: "Turns automatic rotation off, regardless of the tenant's default.")
        var off = false

        @Flag(help: "Uses the tenant's default.")
        var inherit = false

        private var choices: Int { [age != nil || uses != nil || bytes != nil, off, inherit].count { $0 } }

        func validate() throws {
            guard choices <= 1 else { throw ValidationError("limits, --off and --inherit cannot be combined") }
        }

        func run() async throws {
            var wanted = Claviger_V1_AutoRotation()
            wanted.ageMs = UInt64(age?.milliseconds ?? 0)
            wanted.uses = uses ?? 0
            wanted.bytes = bytes ?? 0
            wanted.inherited = inherit
            let (found, subject) = try await federation.use { client in
                let found =
                    try await choices == 0 ? client.autoRotation(of: name) : client.setAutoRotation(wanted, of: name)
                let subject = await client.ownName(of: name)
                return (found, subject)
            }
            let row = Row(
                age: found.ageMs == 0 ? nil : PeriodArgument(Int64(clamping: found.ageMs)).description,
                uses: found.uses == 0 ? nil : found.uses, bytes: found.bytes == 0 ? nil : found.bytes,
                inherited: found.inherited)
            let bounds = [row.age, row.uses.map { $0.counted("use") }, row.bytes.map { $0.counted("byte") }].compactMap
            { $0 }
            let rule = "after " + bounds.joined(separator: " or ") + (row.inherited ? ", by the tenant's default" : "")
            try federation.output.item(row, text: "\(subject) rotates \(bounds.isEmpty ? "only manually" : rule)")
            if choices > 0, !bounds.isEmpty { await warnOfSharedSecrets() }
        }

        /// A tenant's default needs no warning, because it holds for AES keys only.
        private func warnOfSharedSecrets() async {
            guard name.count(where: { $0 == "/" }) > 1,
                let key = try? await federation.use({ try await $0.describeKey(name) }),
                let warning = SharedSecretWarning.text(key: key.name, algorithm: key.algorithm, purpose: key.purpose)
            else { return }
            Console.complain("warning: \(warning)")
        }
    }
}
