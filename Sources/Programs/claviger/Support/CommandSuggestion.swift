import ArgumentParser
import YAMLGuard

/// Finds the commands that somebody may have meant by a word that is no command.
enum CommandSuggestion {
    /// The options that may precede a command's name. Each takes a value.
    private static let globalOptions = ["--endpoint", "--identity", "--output"]

    /// Nil if the arguments name a command, or if no command is near.
    static func text(for arguments: [String]) -> String? {
        var group: any ParsableCommand.Type = Claviger.self
        var path = group._commandName
        var rest = arguments[...]
        while let word = rest.popFirst() {
            if globalOptions.contains(word) { rest = rest.dropFirst() }
            if word.hasPrefix("-") { continue }
            let named = group.configuration.subcommands.first {
                $0._commandName == word || $0.configuration.aliases.contains(word)
            }
            guard let named else { return text(for: word, in: group, at: path) }
            group = named
            path += " \(word)"
        }
        return nil
    }

    /// A command of that very name further down goes before a similar name in the group.
    private static func text(for word: String, in group: any ParsableCommand.Type, at path: String) -> String? {
        var meant = commands(below: group, at: path).filter { $0.hasSuffix(" \(word)") }
        let names = group.configuration.subcommands.map { $0._commandName }
        if meant.isEmpty, let nearest = KnownWords.nearest(to: word, among: names) { meant = ["\(path) \(nearest)"] }
        guard !meant.isEmpty else { return nil }
        return "Did you mean \(meant.map { "'\($0)'" }.joined(separator: " or "))?"
    }

    private static func commands(below group: any ParsableCommand.Type, at path: String) -> [String] {
        group.configuration.subcommands.filter { $0.configuration.shouldDisplay }.flatMap { command -> [String] in
            let own = "\(path) \(command._commandName)"
            return [own] + commands(below: command, at: own)
        }
    }
}
