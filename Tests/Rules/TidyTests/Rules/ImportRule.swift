import Foundation

/// Who may import whom: what the manifest says that a target depends on, and parts of the toolchain.
enum ImportRule {
    /// Parts of the toolchain for modules that may not use all of them.
    private static let narrow: [String: Set<String>] = [
        "Raft": [], "KeyModel": [], "Addressing": ["Glibc"], "ProgramSupport": ["Glibc"],
        "TimeFormats": ["Glibc"], "YAMLGuard": ["Glibc"], "Wire": ["FoundationEssentials"],
        "KeyReplication": ["FoundationEssentials", "Synchronization"],
    ]
    private static let toolchain: Set<String> = [
        "Glibc", "Musl", "Synchronization", "Dispatch", "FoundationEssentials",
    ]

    static func check(_ file: SourceFile) -> [Finding] {
        // The portable way to say "the small one where there is one".
        let isConditional = file.code.contains { $0.has("canImport(FoundationEssentials)") }
        return imports(of: file).compactMap { index, name in
            if Repository.dependencies[file.module]?.contains(name) == true { return nil }
            // What proves the product may be as large as it likes.
            let isWhole =
                file.path.hasPrefix("Tests/")
                ? ["Foundation", "CoreFoundation"].contains(name) : name == "Foundation" && isConditional
            let part = isWhole ? "FoundationEssentials" : name
            if (narrow[file.module] ?? toolchain).contains(part) { return nil }
            return file.finding(.imports, at: index, "\(file.module) may not import \(name)")
        }
    }

    /// The imported modules with their lines, counted from zero.
    private static func imports(of file: SourceFile) -> [(index: Int, name: String)] {
        let pattern =
            /^\s*(?:@\w+(?:\([^)]*\))?\s+)*(?:(?:public|package|internal|private|fileprivate)\s+)?import\s+(.+)/
        let kind = /^(?:struct|class|enum|func|protocol|typealias|var|let)\s+/
        return file.code.enumerated().compactMap { index, line in
            guard line.has("import "), let match = line.firstMatch(of: pattern) else { return nil }
            let name = String(match.1).replacing(kind, with: "")
            return (index, String(name.prefix { $0.isLetter || $0.isNumber || $0 == "_" }))
        }
    }

    /// What each target of a manifest depends on: our targets, and products, which are named like their modules.
    static func dependencies(inManifest text: String) -> [String: Set<String>] {
        let product = /let (\w+): Target\.Dependency = \.product\(name: "([^"]+)"/
        let products = text.matches(of: product).map { (String($0.1), String($0.2)) }
        let target =
            /\.(?:target|executableTarget|systemLibrary)\(\s*name:\s*"([^"]+)"(?:,\s*dependencies:\s*\[([^\]]*)\])?/
        let rows = text.matches(of: target).map { match in
            let words = (match.2 ?? "").split { !$0.isLetter && !$0.isNumber && $0 != "-" }.map(String.init)
            return (String(match.1), Set(words.map { word in products.first { $0.0 == word }?.1 ?? word }))
        }
        return Dictionary(rows, uniquingKeysWith: { $0.union($1) })
    }
}
