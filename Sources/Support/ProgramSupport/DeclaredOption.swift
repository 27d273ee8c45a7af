import ArgumentParser
import StrictJSON

/// An option or a flag with two dashes, as a command declares it.
struct DeclaredOption {
    /// Without the dashes.
    let name: String
    /// What the help calls the value; nil for a flag.
    let valueName: String?
    let isRepeating: Bool

    /// The options of the command itself. The parser tells them only in the description that it writes for tools.
    static func all(of command: any ParsableCommand.Type) -> [DeclaredOption] {
        let description = try? JSON(parsing: Array(command._dumpHelp().utf8))
        return items(of: description?["command"]?["arguments"]).flatMap { argument in
            let valueName = argument["kind"]?.text == "option" ? argument["valueName"]?.text : nil
            let isRepeating = if case .bool(true)? = argument["isRepeating"] { true } else { false }
            let longNames = items(of: argument["names"]).filter { $0["kind"]?.text == "long" }
            return longNames.compactMap { $0["name"]?.text }.map {
                DeclaredOption(name: $0, valueName: valueName, isRepeating: isRepeating)
            }
        }
    }

    private static func items(of list: JSON?) -> [JSON] {
        if case .array(let items)? = list { items } else { [] }
    }
}
