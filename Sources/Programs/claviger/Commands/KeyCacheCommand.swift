import Administration
import ArgumentParser
import ClientAPI
import KeyJobs
import KeyModel
import ProgramSupport
import TimeFormats

/// `claviger key cache`
struct KeyCacheCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cache", abstract: "Shows or sets how long callers may cache the data keys of a key.",
        discussion: """
            Caching is off by default. After a key is disabled, caches may go on for the placement's maxStaleness plus \
            --max-age. The options replace both bounds. Raising one requires approval if the placement has approvers.

            Example:
              claviger key cache eu/acme/orders --max-age 5m --max-messages 1000000
            """)

    private struct Row: Encodable {
        @Nullable var maxAge: String?
        @Nullable var maxMessages: UInt64?
        let inherited: Bool
        @Nullable var longestAge: String?
        @Nullable var copyFrom: String?
    }

    @OptionGroup var federation: FederationOptions

    @Argument(help: "A key, or placement/tenant for the default of that tenant's AES keys.")
    var name: String

    @Option(
        help: ArgumentHelp("How long a caller may keep a data key, from 1s to 24h.", valueName: "time"),
        transform: PeriodArgument.parse)
    var maxAge: PeriodArgument?

    @Option(help: ArgumentHelp("How many messages one data key may seal. The default is no bound.", valueName: "n"))
    var maxMessages: UInt64?

    @Flag(help: "Turns caching off, regardless of the tenant's default.")
    var off = false

    @Flag(help: "Uses the tenant's default.")
    var inherit = false

    private var choices: Int { [maxAge != nil || maxMessages != nil, off, inherit].count { $0 } }

    func validate() throws {
        guard choices <= 1 else { throw ValidationError("bounds, --off and --inherit cannot be combined") }
        if maxMessages != nil, maxAge == nil { throw ValidationError("--max-messages requires --max-age") }
        if maxMessages == 0 { throw ValidationError("--max-messages is at least 1; omit it for no bound") }
        if let maxAge, !CachePolicy.ages.contains(maxAge.milliseconds) {
            throw ValidationError("--max-age is from 1s to 24h; to allow no caching, use --off")
        }
    }

    func run() async throws {
        var wanted = Claviger_V1_CachePolicy()
        wanted.maxAgeMs = maxAge?.milliseconds ?? 0
        wanted.maxMessages = maxMessages ?? 0
        wanted.inherited = inherit
        let (found, subject) = try await federation.use(needing: "cache policies") {
            client -> (Claviger_V1_CachePolicy, String) in
            guard choices == 0 else { return try await CachePolicyChange(of: name, to: wanted).run(by: client) }
            let found = try await client.cachePolicy(of: name)
            let subject = await client.ownName(of: name)
            return (found, subject)
        }
        let row = Row(
            maxAge: Self.text(found.maxAgeMs), maxMessages: found.maxMessages == 0 ? nil : found.maxMessages,
            inherited: found.inherited, longestAge: Self.text(found.longestAgeMs),
            copyFrom: found.copyFrom.isEmpty ? nil : found.copyFrom)
        try federation.output.item(row, text: Self.sentences(about: subject, row))
        if found.tenantUnknown { Console.complain("warning: the tenant \(name) has no keys: check its spelling") }
    }

    private static func sentences(about subject: String, _ row: Row) -> String {
        var text = "data keys of \(subject) may not be cached"
        if let age = row.maxAge {
            text = "data keys of \(subject) may be cached for \(age)"
            if let messages = row.maxMessages { text += ", and may seal \(messages.counted("message")) each" }
        }
        // A tenant without a default allows no caching either.
        if row.inherited, row.maxAge != nil { text += ", by the tenant's default" }
        if let partner = row.copyFrom { text += ", by the policy of the key at partner \(partner)" }
        guard let longest = row.longestAge, longest != row.maxAge else { return text }
        return text
            + "\nan earlier policy allowed up to \(longest): caches keep what they got, and receipts count with it"
    }

    /// Nil for zero.
    private static func text(_ milliseconds: Int64) -> String? {
        guard milliseconds != 0 else { return nil }
        return DurationFormat.text(milliseconds: milliseconds, inFirstOf: [.hours, .minutes, .seconds])
    }
}
