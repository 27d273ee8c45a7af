import Administration
import ArgumentParser
import ClientAPI
import KeyJobs
import KeyModel
import NIOCore

extension KeyCommand {
    /// `claviger key create`
    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Creates a key, or all keys that a file lists.")

        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("placement/tenant/key", valueName: "name"))
        var name: String?

        @Option(
            help: "A file with one key name per line, or - for standard input. The other options apply to every key.")
        var file: String?

        @OptionGroup var kind: KeyKindOptions
        @OptionGroup var tags: TagOptions

        func validate() throws {
            guard name != nil || file != nil else { throw ValidationError("a key's name or --file is required") }
            guard file == nil || name == nil || firstTag != nil else {
                throw ValidationError("--file cannot be combined with a key's name")
            }
            // A node of 0.2 would ignore --releasable, and make an ordinary key.
            if file != nil || kind.releasable { try check(allTags()) }
        }

        /// With `--file`, the parser takes the first tag for the name.
        private var firstTag: NamedValue? { file == nil ? nil : name.flatMap(NamedValue.init) }

        private func allTags() throws -> [String: String] {
            try NamedValue.dictionary([firstTag].compactMap(\.self) + tags.tags + tags.tagOptions)
        }

        func run() async throws {
            let tags = try allTags()
            if let file { return try await create(from: file, tags: tags) }
            let key = try await federation.use {
                try await $0.createKey(
                    name ?? "", algorithm: kind.algorithm, purpose: kind.purpose ?? "", exportable: kind.exportable,
                    releasable: kind.releasable, tags: tags, timeout: federation.limit(making: kind.algorithm)
                ).key
            }
            let row = KeyRow(key)
            try federation.output.item(row, text: row.details)
        }

        private func create(from path: String, tags: [String: String]) async throws {
            let names = try KeyNameFile(reading: path)
            let template = Claviger_V1_CreateKeyRequest(
                "", algorithm: kind.algorithm, purpose: kind.purpose ?? "", exportable: kind.exportable,
                releasable: kind.releasable, tags: tags)
            let timeout = TimeAmount.seconds(Int64(federation.seconds ?? 60))
            let summary = try await federation.use {
                await BulkCreation(client: $0, template: template, timeout: timeout).run(names)
            }
            try federation.output.item(summary, text: summary.text)
            let missing = summary.failures.count + summary.skipped
            guard missing == 0 else {
                throw CommandFailure(
                    "\(missing) of \(names.count.counted("key is", "keys are")) not confirmed; "
                        + "it is safe to retry the command")
            }
        }

        /// Says once what nodes would say of every key.
        private func check(_ tags: [String: String]) throws {
            let algorithm: Algorithm = try Self.word(kind.algorithm, of: "--algorithm") ?? .aes256
            let purpose: KeyPurpose? = try Self.word(kind.purpose ?? "", of: "--purpose")
            do throws(KMSError) {
                try KeySpecification(
                    algorithm, purpose: purpose, isExportable: kind.exportable, isReleasable: kind.releasable
                )
                .check(featureLevel: FeatureLevel.highest)
                _ = try KeyTag.checked(tags.map { KeyTag(key: $0.key, value: $0.value) })
            } catch {
                throw ValidationError(error.message)
            }
        }

        private static func word<Value: RawRepresentable<String> & CaseIterable>(
            _ text: String, of option: String
        ) throws -> Value? {
            if text.isEmpty { return nil }
            guard let value = Value(rawValue: text.lowercased()) else {
                throw ValidationError(
                    "\(option) must be one of \(Value.allCases.map(\.rawValue).joined(separator: ", "))")
            }
            return value
        }
    }
}
