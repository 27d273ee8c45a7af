import Administration
import ArgumentParser
import ClientAPI
import KeyJobs
import KeyModel
import ProgramSupport

/// `claviger key`
struct KeyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "key", abstract: "Creates and changes keys. A key's full name is placement/tenant/key.",
        subcommands: [Create.self, List.self, Show.self, Rotate.self, Disable.self, Enable.self, Tag.self]
            + [ChangeTags.self, SetDescription.self, Public.self, Import.self, Export.self] + KeyLifecycleCommands.all
            + [SetCertificate.self, RemoveCertificate.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists the keys whose names begin with a prefix, page by page.")

        @OptionGroup var federation: FederationOptions

        @Argument(
            help: ArgumentHelp(
                "The prefix, such as eu, eu/acme (a whole tenant), eu/acme/or or 'eu/ac*'.", valueName: "prefix"))
        var prefix: String

        @Option(help: "How many keys are fetched at a time.")
        var pageSize: UInt32 = 100

        func validate() throws {
            guard (1...1000).contains(pageSize) else {
                throw ValidationError("--page-size: \(pageSize) is not in the range 1 to 1000")
            }
            guard !prefix.dropLast().contains("*") else {
                throw ValidationError("the argument is a prefix, so * is allowed only at its end")
            }
        }

        func run() async throws {
            let prefix = prefix.contains("/") ? prefix : prefix + "/"
            var rows: [KeyRow] = []
            try await federation.list("keys", needing: "keys") { client in
                try await TenantAdvice(prefix: prefix).accompany {
                    var token = ""
                    repeat {
                        let page = try await client.listKeys(prefix: prefix, pageSize: pageSize, pageToken: token)
                        rows += page.keys.map(KeyRow.init)
                        Console.progress(rows.count.counted("key"))
                        guard page.nextPageToken != token else { break }
                        token = page.nextPageToken
                    } while !token.isEmpty
                    return rows.count
                }
            }
            try federation.output.list(rows, KeyRow.columns)
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Shows a key as a quorum confirms it.", aliases: ["describe"])

        @OptionGroup var key: KeyOptions

        func run() async throws {
            try await key.federation.use { client in
                let answer = try await client.keyDetails(key.name, confirmed: true)
                // A partner's callers must not learn of the owner's other partners, so no node tells them.
                let remainders = key.federation.callsAsPartner ? [] : await client.remainders(of: answer.key)
                try key.show(answer, remainders: remainders, listsThem: true)
            }
        }
    }

    struct Rotate: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "rotate", abstract: "Creates a new version of a key, which then encrypts new data.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var expected: KeyGeneration

        @Flag(help: "Encrypts with the new version before partners have it. They cannot open its data until they do.")
        var withoutPartners = false

        func run() async throws {
            var rotation = KeyRotation(of: key.name, patience: .seconds(key.federation.timeout))
            rotation.expectedGeneration = expected.generation
            rotation.withoutPartners = withoutPartners
            let row = try await key.show { try await rotation.run(by: $0, timeLimit: key.federation.limit(making:)) }
            await rotation.warn(about: row, asking: key.federation)
        }
    }

    struct Disable: AsyncParsableCommand {
        static let configuration = CommandConfiguration(commandName: "disable", abstract: "Stops all use of a key.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var expected: KeyGeneration

        func run() async throws {
            try await key.withdraw(.keyState) {
                try await $0.disableKey(key.name, expectedGeneration: expected.generation)
            }
        }
    }

    struct Enable: AsyncParsableCommand {
        static let configuration = CommandConfiguration(commandName: "enable", abstract: "Allows use of a key again.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var expected: KeyGeneration

        func run() async throws {
            let row = try await key.show {
                try await $0.enableKey(key.name, expectedGeneration: expected.generation).key
            }
            if row.state == KeyStatus.preActive.text {
                Console.complain("the key stays pre-active until a KMIP client sends Activate for it")
            }
        }
    }

    struct Tag: AsyncParsableCommand {
        static let configuration = CommandConfiguration(commandName: "tag", abstract: "Replaces all tags of a key.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var tags: TagOptions
        @OptionGroup var expected: KeyGeneration

        func validate() throws {
            guard try !tags.dictionary().isEmpty else { throw ValidationError("at least one tag is required, as k=v") }
        }

        func run() async throws {
            let tags = try tags.dictionary()
            try await key.withdraw(.keyRights) {
                try await $0.setKeyTags(key.name, tags: tags, expectedGeneration: expected.generation)
            }
        }
    }
}

// MARK: - Options

/// The key that a command is about.
struct KeyOptions: ParsableArguments {
    @OptionGroup var federation: FederationOptions

    @Argument(help: ArgumentHelp("placement/tenant/key", valueName: "name"))
    var name: String

    /// Prints a key with its description, its ARN and the clusters that need it, where the answer has them. JSON always
    /// has the remainders, and the text has them with `listsThem`.
    func show(_ answer: Claviger_V1_KeyResponse, remainders: [RemainderRow] = [], listsThem: Bool = false) throws {
        let row = KeyRow(answer, remainders: remainders)
        var sections = [row.details] + ClusterRecordRow.sections(row.clusters ?? [])
        if listsThem, !remainders.isEmpty {
            sections.append((["may still serve:"] + remainders.map(\.text)).joined(separator: "\n  "))
        }
        try federation.output.item(row, text: sections.joined(separator: "\n\n"))
    }

    /// Prints the answer to a change that takes access away, and warns of what may serve all the same.
    @discardableResult
    func withdraw(
        _ change: Claviger_V1_DescribeReachRequest.Change, version: UInt32? = nil,
        _ call: (FailoverClient) async throws -> Claviger_V1_KeyResponse
    ) async throws -> Claviger_V1_KeyResponse {
        try await federation.use { client in
            let answer = try await call(client)
            let remainders = await client.remainders(after: change, of: answer.key.name, version: version)
            try show(answer, remainders: remainders)
            remainders.warn()
            if remainders.contains(where: \.isUnknown) { answer.warnOfCaches() }
            return answer
        }
    }

    /// Prints the key that a call returns.
    @discardableResult
    func show(_ call: (FailoverClient) async throws -> Claviger_V1_Key) async throws -> KeyRow {
        let row = KeyRow(try await federation.use(call))
        try federation.output.item(row, text: row.details)
        return row
    }
}

extension Claviger_V1_KeyResponse {
    /// A node of 0.3 tells of caches only, in its answer to the change.
    fileprivate func warnOfCaches() {
        guard hasCaching else { return }
        let date = KeyCachingRow.date(caching.serveUntil)
        Console.complain("callers' caches may go on sealing and opening until \(date): restart them to end that sooner")
    }
}

/// What a new key is, for its whole life.
struct KeyKindOptions: ParsableArguments {
    @Option(
        help: "The algorithm, such as ecdsa-p256, ed25519, rsa-3072, hmac-sha256, ml-dsa-65, x-wing or raw-aes-256.")
    var algorithm = "aes-256"

    @Option(
        help: ArgumentHelp(
            "The purpose, if the algorithm has several: sign, encrypt or import for RSA; encapsulate or import for "
                + "ML-KEM.")
    )
    var purpose: String?

    @Flag(help: "Allows the key to be exported with an approval.")
    var exportable = false

    @Flag(help: "Allows KMIP clients with the right releaseKey to fetch a raw-aes key in the clear.")
    var releasable = false
}

/// The generation that a change expects; 0 for any.
struct KeyGeneration: ParsableArguments {
    @Option(help: "Refuses the change if the key has changed since this generation. 0 accepts any.")
    var generation: UInt64 = 0
}

/// Tags of a key, in either of two forms: `k=v` behind the key's name, or `--tag k=v`.
struct TagOptions: ParsableArguments {
    @Argument(help: ArgumentHelp("Tags.", valueName: "k=v"))
    var tags: [NamedValue] = []

    @Option(name: .customLong("tag"), help: ArgumentHelp("A tag. Can be repeated.", valueName: "k=v"))
    var tagOptions: [NamedValue] = []

    /// Throws if a tag is given twice.
    func dictionary() throws -> [String: String] { try NamedValue.dictionary(tags + tagOptions) }
}
