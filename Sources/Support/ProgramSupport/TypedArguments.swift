package import ArgumentParser

/// The words of a command line, and the mistakes in them that the parser lets pass.
package struct TypedArguments {
    private static let helpWords = ["-h", "-help", "--help", "--help-hidden"]
    /// What editors and web pages make of one or two dashes: U+2010 to U+2015, and the minus sign.
    private static let longDashes = "\u{2010}\u{2011}\u{2012}\u{2013}\u{2014}\u{2015}\u{2212}"

    private let words: [String]

    /// - Parameter words: without the program's name.
    package init(_ words: [String]) { self.words = words }

    /// The words that can be options. All behind `--` are values.
    private var options: ArraySlice<String> { words.prefix { $0 != "--" } }

    /// The command that the words ask for. It throws wrong usage where the parser would answer a wrong command line
    /// with its help or the program's version, and with success: a script would take a failed `verify` for done.
    package func command(of root: any ParsableCommand.Type) throws -> any ParsableCommand {
        try refuseLongDashes(below: root)
        let parsed: any ParsableCommand
        do {
            parsed = try parse(root)
        } catch {
            try refuseOneDash(below: root, isKnownToBeUnread: root.exitCode(for: error) == .success)
            throw error
        }
        // The parser's own command for help is not among the program's.
        if Self.path(to: type(of: parsed), from: root) == nil {
            try refuseOneDash(below: root, isKnownToBeUnread: true)
        }
        return parsed
    }

    /// What a command that runs does with its options, and whoever typed them may not expect.
    package func warnings(for command: any ParsableCommand.Type) -> [String] {
        let given = givenValues
        let names = given.map(\.name)
        // Reading the declarations takes time, which a usual command line does not have to spend.
        guard Set(names).count < names.count || given.contains(where: \.value.isEmpty) else { return [] }
        return DeclaredOption.all(of: command).compactMap { option in
            guard let valueName = option.valueName else { return nil }
            let values = given.filter { $0.name == option.name }.map(\.value)
            if !option.isRepeating, Set(values).count > 1 {
                return "--\(option.name) takes one value, so only the last one counts"
            }
            // An unset variable of the shell gives an empty value, which can stand for no condition at all.
            return valueName != "text" && values.contains("") ? "the value of --\(option.name) is empty" : nil
        }
    }

    /// The commands from the group down to this one, or nil if it is not below the group.
    static func path(to command: any ParsableCommand.Type, from group: any ParsableCommand.Type)
        -> [any ParsableCommand.Type]?
    {
        if ObjectIdentifier(command) == ObjectIdentifier(group) { return [group] }
        for child in group.configuration.subcommands {
            if let rest = path(to: command, from: child) { return [group] + rest }
        }
        return nil
    }

    /// The parser takes `--version` for the program's own if the line is wrong, also where it names a key's version.
    private func parse(_ root: any ParsableCommand.Type) throws -> any ParsableCommand {
        do {
            return try root.parseAsRoot(words)
        } catch {
            var rest = words
            guard root.exitCode(for: error) == .success, root.message(for: error) == root.configuration.version,
                let place = rest.firstIndex(where: { $0 == "--version" || $0.hasPrefix("--version=") })
            else { throw error }
            if rest.remove(at: place) == "--version" {
                guard place > 0, place < rest.count, !rest[place].hasPrefix("-") else {
                    guard hasSubject(below: root) else { throw error }
                    throw ValidationError("--version is the program's own option here, so this command was not run")
                }
                rest.remove(at: place)
            }
            do {
                _ = try root.parseAsRoot(rest)
            } catch  where root.exitCode(for: error) != .success {
                throw error
            } catch {}
            throw ValidationError("this command does not accept --version with a value")
        }
    }

    /// The parser reads `-hash` as `-h -a -s -h`, and so as a call for help.
    ///
    /// - Parameter isKnownToBeUnread: if false, the line has a mistake of its own, and a word with one dash may be a
    ///   value. It is then blamed only if it is the name of an option.
    private func refuseOneDash(below root: any ParsableCommand.Type, isKnownToBeUnread: Bool) throws(MisspelledOption) {
        guard !options.contains(where: Self.helpWords.contains) else { return }
        let suspects = options.filter { $0.hasPrefix("-") && !$0.hasPrefix("--") && $0.count > 2 }
        guard let first = suspects.first else { return }
        let command = namedCommand(below: root)
        let names = DeclaredOption.all(of: command).map { "-\($0.name)" } + ["-version"]
        // What follows an equals sign may be a secret, so it is not repeated.
        let typed = suspects.map { word in String(word.prefix { $0 != "=" }) }
        if let known = typed.first(where: names.contains) {
            throw MisspelledOption(command: command, message: "'\(known)' needs two dashes: write '-\(known)'")
        }
        guard isKnownToBeUnread else { return }
        let unknown = typed.first { $0.contains("h") } ?? String(first.prefix { $0 != "=" })
        throw MisspelledOption(
            command: command,
            message: "'\(unknown)' is not an option of this command. Options have two dashes, and a value that begins "
                + "with a dash is written --option=value")
    }

    /// The parser takes a pasted option for an argument, so `secret put` would store its condition as a field. A word
    /// stays a value if it follows an option that takes one, or if it has not the name of an option.
    private func refuseLongDashes(below root: any ParsableCommand.Type) throws(MisspelledOption) {
        let suspects = options.indices.filter { place in
            words[place].first.map { Self.longDashes.contains($0) } ?? false
        }
        guard !suspects.isEmpty, !options.contains(where: Self.helpWords.contains) else { return }
        let command = namedCommand(below: root)
        let declared = DeclaredOption.all(of: command)
        for place in suspects {
            let isValue = place > 0 && declared.contains { $0.valueName != nil && "--\($0.name)" == words[place - 1] }
            let name = String(words[place].drop { $0 == "-" || Self.longDashes.contains($0) }.prefix { $0 != "=" })
            guard !isValue, declared.contains(where: { $0.name == name }) else { continue }
            throw MisspelledOption(
                command: command, message: "the option '\(name)' begins with a typographic dash: write '--\(name)'")
        }
    }

    /// The deepest command whose name is among the words, each behind that of its group.
    private func namedCommand(below root: any ParsableCommand.Type) -> any ParsableCommand.Type {
        options.reduce(root) { group, word in
            let named = group.configuration.subcommands.first {
                $0._commandName == word || $0.configuration.aliases.contains(word)
            }
            return named ?? group
        }
    }

    /// Whether the words name a subcommand and go on behind its name, as `key disable NAME --version` does.
    private func hasSubject(below root: any ParsableCommand.Type) -> Bool {
        let command = namedCommand(below: root)
        guard ObjectIdentifier(command) != ObjectIdentifier(root), command.configuration.subcommands.isEmpty else {
            return false
        }
        let names = [command._commandName] + command.configuration.aliases
        return words.drop { !names.contains($0) }.dropFirst().contains { $0 != "--version" }
    }

    /// Each word with two dashes, and what stands behind it. That is its value unless the word is a flag.
    private var givenValues: [(name: String, value: String)] {
        options.indices.compactMap { place in
            guard words[place].hasPrefix("--") else { return nil }
            let parts = words[place].dropFirst(2).split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            let value = parts.dropFirst().first.map(String.init) ?? words.dropFirst(place + 1).first
            return value.map { (name: String(parts[0]), value: $0) }
        }
    }
}

/// Wrong usage that the parser has not noticed, or has blamed on something else.
package struct MisspelledOption: Error {
    /// The command whose usage helps.
    let command: any ParsableCommand.Type
    package let message: String
}
