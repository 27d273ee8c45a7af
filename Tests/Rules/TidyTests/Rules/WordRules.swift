enum WordRules {
    /// Traps and escapes from structured concurrency that the formatter's linter does not know.
    static func calls(_ file: SourceFile) -> [Finding] {
        each(file) { index, line in
            if line.has("fatalError"), line.contains(/\bfatalError\s*\(/) {
                return explained(file, index, "fatalError traps")
            }
            if line.has("detached"), line.contains(/\bTask\s*\.\s*detached\b/) {
                return "a detached task escapes the shutdown"
            }
            if file.path.hasPrefix("Sources/"), line.has("survive"), line.contains(/survive [!=]= \./) {
                return "ask what the goal covers, because equality misses the larger goals"
            }
            if line.has("AccessTarget"), line.contains(/AccessTarget\([\w.$]+\.name, tags: [\w.$]+\.tags\)/) {
                return "pass the key itself, because policies also select it by its mount"
            }
            return nil
        }.map { file.finding(.calls, at: $0, $1) }
    }

    /// With optimization, Swift 6.3 can bind a task-local function by a type that the runtime does not know, and the
    /// program then crashes.
    static func taskLocals(_ file: SourceFile) -> [Finding] {
        each(file) { _, line in
            line.has("TaskLocal") && line.has("->") ? "put the function into a struct, and make that task-local" : nil
        }.map { file.finding(.taskLocals, at: $0, $1) }
    }

    /// With optimization, Swift 6.3 writes the first elements of a task's tuple before the task suspends, and they are
    /// then corrupted (swiftlang/swift#91911).
    static func tuples(_ file: SourceFile) -> [Finding] {
        each(file) { _, line in
            guard line.has("await"), !line.has(") = ") else { return nil }
            let suspendsInTuple = line.contains(/(?:^\s*|\{ |return | in )\((?:[^()]|\([^()]*\))*,.*\bawait\b/)
            return suspendsInTuple ? "await into a constant first, and return the tuple then" : nil
        }.map { file.finding(.tuples, at: $0, $1) }
    }

    /// These folders were written before the rule about assignments.
    private static let foldersWithTupleAssignments = ["/Raft/", "/Cluster/", "/Storage/", "/DirectCodecs/"]

    /// In `(a, b) = (x, y)`, a reader has to count positions to see which name gets which value.
    static func assignments(_ file: SourceFile) -> [Finding] {
        let isExempt = foldersWithTupleAssignments.contains { file.path.has($0) }
        guard file.path.hasPrefix("Sources/"), !isExempt else { return [] }
        return each(file) { _, line in
            guard line.has(") = ("), !line.contains(/(?:let|var) \w+: \(/) else { return nil }
            let assignsSeveral = line.contains(/\) = \((?:$|(?:[^()]|\([^()]*\))*,)/)
            return assignsSeveral ? "write one assignment a line" : nil
        }.map { file.finding(.assignments, at: $0, $1) }
    }

    /// Promises that the compiler cannot check are explained where they stand.
    static func unsafety(_ file: SourceFile) -> [Finding] {
        each(file) { index, line in
            for text in ["@unchecked Sendable", "nonisolated(unsafe)", "@preconcurrency import"] where line.has(text) {
                return explained(file, index, "\(text) needs a // SAFETY: line")
            }
            return nil
        }.map { file.finding(.unsafety, at: $0, $1) }
    }

    /// Clocks, randomness, suspension, locks and floating point where results must be the same on every replica.
    static func purity(_ file: SourceFile) -> [Finding] {
        let isPure = Repository.pure.contains(file.module)
        let impure: Set<String> = [
            "Date", "UUID", "SystemRandomNumberGenerator", "ContinuousClock", "SuspendingClock", "Mutex", "Atomic",
            "Task", "Double", "Float",
        ]
        guard isPure || Repository.synchronous.contains(file.module) else { return [] }
        return each(file) { _, line in
            if line.has("async") || line.has("await"), line.contains(/\b(?:async|await)\b/) {
                return "\(file.module) does not suspend"
            }
            guard isPure else { return nil }
            let words = impure.contains(where: line.has) ? line.split { !$0.isLetter && $0 != "_" } : []
            if let word = words.first(where: { impure.contains(String($0)) }) {
                return "\(word) has no place in \(file.module)"
            }
            if line.has("random") || line.has("shuffle"),
                line.contains(/\.(?:random|randomElement|shuffled|shuffle)\s*\((?!.*using:)/)
            {
                return "unseeded randomness has no place in \(file.module)"
            }
            return nil
        }.map { file.finding(.purity, at: $0, $1) }
    }

    /// Notes that belong into an issue.
    static func leftovers(_ file: SourceFile) -> [Finding] {
        file.lines.enumerated().compactMap { index, line in
            guard line.has("TO" + "DO") || line.has("FIX" + "ME") || line.has("XX" + "X") || line.has("HA" + "CK"),
                let match = line.firstMatch(of: /\b(?:TO(?:)DO|FIX(?:)ME|XX(?:)X|HA(?:)CK)\b/)
            else { return nil }
            return file.finding(.leftovers, at: index, "\(match.output) is for issues, not for the tree")
        }
    }

    /// What modules share is `package`. Only what other packages may use is public.
    static func access(_ file: SourceFile) -> [Finding] {
        if file.module == "ClavigerClient" || file.path.hasSuffix("/ClientAPI/Errors/ClientError.swift") { return [] }
        let declarations: Set<Substring> = [
            "import", "struct", "class", "enum", "protocol", "actor", "func", "var", "let", "init", "extension",
            "static", "final", "typealias", "subscript",
        ]
        return each(file) { _, line in
            guard line.has("public") || line.has("open") || line.has("XCTest") || line.has("@testable") else {
                return nil
            }
            // A member, as in `case .open(let name)`, is no modifier.
            let words = line.split { !$0.isLetter && $0 != "." }
            for (word, next) in zip(words, words.dropFirst()) where word == "public" || word == "open" {
                if declarations.contains(next) { return "package is our public" }
            }
            if line.has("@testable") { return "the optimized build has no testable modules; make it package" }
            return line.has("import XCTest") ? "tests use Swift Testing" : nil
        }.map { file.finding(.access, at: $0, $1) }
    }

    private static func each(_ file: SourceFile, _ check: (Int, String) -> String?) -> [(Int, String)] {
        file.code.enumerated().compactMap { index, line in check(index, line).map { (index, $0) } }
    }

    private static func explained(_ file: SourceFile, _ index: Int, _ message: String) -> String? {
        file.isExplained(at: index) ? nil : message
    }
}

/// Dictionaries and sets are not walked in pure modules: their order differs between instances. A heuristic by the
/// names that a file declares with such a type.
enum OrderRule {
    static func check(_ file: SourceFile) -> [Finding] {
        guard Repository.pure.contains(file.module) else { return [] }
        let names = unordered(in: file)
        guard !names.isEmpty else { return [] }
        return file.code.enumerated().compactMap { index, line in
            guard names.contains(where: line.has) else { return nil }
            guard !line.has(".sorted"), !line.has(".min("), !line.has(".max(") else { return nil }
            guard let name = walked(line), names.contains(name) else { return nil }
            return file.finding(.order, at: index, "\(name) is a dictionary or set: sort before walking it")
        }
    }

    private static func unordered(in file: SourceFile) -> Set<String> {
        var names: Set<String> = []
        let patterns = [
            /\b(?:var|let)\s+(\w+)\s*:\s*(?:\[[^\[\](:]+:[^\]]+\]|Set<|Dictionary<)/,
            /\b(?:var|let)\s+(\w+)\s*=\s*(?:\[[^\[\]:]*:[^\]]*\]\s*\(?|Set<[^>]*>\s*\(|Set\s*\(|Dictionary\s*[<(])/,
        ]
        for line in file.code where line.has("[") || line.has("Set") || line.has("Dictionary") {
            guard line.has("var") || line.has("let") else { continue }
            for pattern in patterns { for match in line.matches(of: pattern) { names.insert(String(match.1)) } }
        }
        return names
    }

    private static func walked(_ line: String) -> String? {
        if let match = line.firstMatch(of: /\bfor\b.*\bin\s+(?:self\.)?(\w+)(?:\.keys|\.values)?\s*(?:\{|where\b)/) {
            return String(match.1)
        }
        let calls =
            /\b(\w+)(?:\.keys|\.values)?\.(?:map|compactMap|flatMap|forEach|reduce|first|enumerated|joined|prefix)\b/
        if let match = line.firstMatch(of: calls) { return String(match.1) }
        if let match = line.firstMatch(of: /\bArray\(\s*(?:self\.)?(\w+)(?:\.keys|\.values)?\s*\)/) {
            return String(match.1)
        }
        return nil
    }
}
