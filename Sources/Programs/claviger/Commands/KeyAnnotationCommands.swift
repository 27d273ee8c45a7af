import Administration
import ArgumentParser
import ClientAPI
import ProgramSupport

extension KeyCommand {
    /// `claviger key change-tags`
    struct ChangeTags: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "change-tags", abstract: "Sets and removes some tags of a key, and leaves the others.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var tags: TagOptions

        @Option(help: ArgumentHelp("The name of a tag to remove. Can be repeated.", valueName: "k"))
        var remove: [String] = []

        func validate() throws {
            let set = try tags.dictionary()
            guard !set.isEmpty || !remove.isEmpty else {
                throw ValidationError("a tag as k=v, or --remove, is required")
            }
            guard remove.allSatisfy({ set[$0] == nil }) else {
                throw ValidationError("a tag cannot be both set and removed")
            }
        }

        func run() async throws {
            do {
                let set = try tags.dictionary()
                let answer = try await key.withdraw(.keyRights) {
                    try await $0.changeKeyTags(key.name, setting: set, removing: remove)
                }
                for tag in answer.key.tags.keys.sorted() where set[tag] == nil && mayMean(tag) {
                    Console.complain(
                        "warning: the key still has the tag '\(tag)': --remove takes the exact name, without a value")
                }
            } catch let error as ClientError {
                throw error.explainingAbsence(of: "changes of single tags")
            }
        }

        /// A name can have capitals and an equals sign, so such a mistake shows only in the tags that remain.
        private func mayMean(_ tag: String) -> Bool {
            remove.contains { "\($0.lowercased())=".hasPrefix("\(tag.lowercased())=") }
        }
    }

    /// `claviger key set-description`
    struct SetDescription: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set-description", abstract: "Replaces the text that tells what a key is for.")

        @OptionGroup var key: KeyOptions

        @Argument(
            help: ArgumentHelp("At most 8192 characters. An empty text removes the description.", valueName: "text"))
        var text: String

        func run() async throws {
            try key.show(
                await key.federation.use(needing: "descriptions") { try await $0.setKeyDescription(key.name, to: text) }
            )
        }
    }
}
