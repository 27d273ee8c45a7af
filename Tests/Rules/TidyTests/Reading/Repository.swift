import Foundation
import TestSupport

enum Repository {
    static let root = URL(fileURLWithPath: SourceTree.root)

    /// Every Swift file below `Sources` and `Tests`, by path.
    static let files: [SourceFile] = ["Sources", "Tests"].flatMap { folder -> [SourceFile] in
        let base = root.appendingPathComponent(folder)
        guard let walker = FileManager.default.enumerator(atPath: base.path) else { return [] }
        let paths = walker.compactMap { $0 as? String }.filter { $0.hasSuffix(".swift") }.sorted()
        return paths.compactMap { path in
            guard let text = try? String(contentsOf: base.appendingPathComponent(path), encoding: .utf8) else {
                return nil
            }
            return SourceFile(path: "\(folder)/\(path)", text: text)
        }
    }

    /// Those that people wrote, without tests.
    static let sources = files.filter { $0.isSource && !$0.isGenerated }

    /// Those that people wrote, tests included.
    static let written = files.filter { !$0.isGenerated }

    /// The rooms, lowest first: what a module imports stands in its own room or in one before it.
    static let rooms = [
        "Sources/Support", "Sources/Federation", "Sources/Consensus", "Sources/Keys", "Sources/Services",
        "Sources/Messages", "Sources/Clients", "Sources/Protocols", "Sources/Agents", "Sources/Tools",
        "Sources/Programs", "Tests/Harness", "Tests/Proof",
    ]

    /// The folders that hold only tests or their data, so that no module imports from them.
    static let testFolders = ["Tests/Rules", "Tests/Units", "Tests/EndToEnd", "Tests/Tools", "Tests/Fixtures"]

    /// The modules without tests, each with its room.
    static let modules: [String: String] = {
        var modules: [String: String] = [:]
        for room in rooms {
            let names = try? FileManager.default.contentsOfDirectory(atPath: root.appendingPathComponent(room).path)
            for name in names ?? [] where !name.hasSuffix("Tests") && !name.hasPrefix(".") { modules[name] = room }
        }
        modules["SeededBugs"] = nil
        return modules
    }()

    /// What the manifest says that each target depends on.
    static let dependencies = ImportRule.dependencies(inManifest: (try? text("Package.swift")) ?? "")

    /// The modules of this project that `module` needs, directly or through others.
    static func linked(by module: String) -> Set<String> {
        var linked: Set<String> = []
        var waiting = [module]
        while let next = waiting.popLast() {
            let ours = dependencies[next, default: []].filter { modules[$0] != nil }
            waiting += ours.subtracting(linked)
            linked.formUnion(ours)
        }
        return linked
    }

    static func modules(in rooms: String...) -> Set<String> {
        Set(modules.filter { rooms.contains($0.value) }.keys)
    }

    /// Modules that are functions of their inputs: the same input gives the same output on every replica, for ever.
    static let pure: Set<String> = ["Raft", "KeyModel"]
    /// Modules without suspension points: what runs there runs to its end, in a simulator too.
    static let synchronous: Set<String> = [
        "Raft", "KeyModel", "Wire", "Storage", "KeyReplication", "DataKeyCaching", "Simulation",
    ]

    static func text(_ path: String) throws -> String {
        try String(contentsOf: root.appendingPathComponent(path), encoding: .utf8)
    }
}
