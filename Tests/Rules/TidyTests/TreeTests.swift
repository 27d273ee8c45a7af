import Foundation
import Testing

/// The rules on the repository's own tree. A failure names file and line.
@Suite("The tree")
struct TreeTests {
    @Test("is found") func found() {
        #expect(Repository.sources.count > 20)
        #expect(Repository.sources.contains { $0.path == "Sources/Consensus/Raft/Message.swift" })
    }

    @Test("has rooms whose arrows go one way") func rooms() throws {
        #expect(Repository.dependencies.values.map(\.count).reduce(0, +) > 100)
        for (module, room) in Repository.modules {
            let ours = try #require(Repository.dependencies[module], "\(room)/\(module) is no target of Package.swift")
            for below in ours.compactMap({ Repository.modules[$0] }) {
                let isAbove = Repository.rooms.firstIndex(of: room) ?? 0 >= Repository.rooms.firstIndex(of: below) ?? 0
                #expect(isAbove, "\(module) in \(room) may not depend on what is in \(below)")
            }
        }
        for folder in ["Sources", "Tests"] {
            let path = Repository.root.appendingPathComponent(folder).path
            for name in try FileManager.default.contentsOfDirectory(atPath: path) where !name.hasPrefix(".") {
                let isKnown = (Repository.rooms + Repository.testFolders).contains("\(folder)/\(name)")
                #expect(isKnown, "\(folder)/\(name) is no room")
            }
        }
    }

    @Test("has services and protocols in the node, and nowhere else") func insideOfNode() {
        let inside = Repository.modules(in: "Sources/Services", "Sources/Protocols")
        #expect(inside.count > 10)
        #expect(inside.subtracting(Repository.linked(by: "clavigerd")) == [])

        let outside = Repository.modules(
            in: "Sources/Messages", "Sources/Clients", "Sources/Agents", "Sources/Tools", "Sources/Programs")
        for module in outside.subtracting(["clavigerd"]) {
            #expect(Repository.linked(by: module).intersection(inside) == [], "\(module) does not run in a node")
        }
    }

    @Test("has no agent and no tool in the node") func outsideOfNode() {
        let outside = Repository.modules(in: "Sources/Agents", "Sources/Tools")
        #expect(outside.count > 10)
        #expect(Repository.linked(by: "clavigerd").intersection(outside) == [])
    }

    @Test("has a test target for each module of the services") func testsOfServices() throws {
        let services = Repository.modules(in: "Sources/Services")
        #expect(services.count > 10)
        let manifest = try Repository.text("Package.swift")
        let targets = manifest.matches(of: /\.testTarget\(\s*name:\s*"([^"]+)"/).map { String($0.1) }
        for service in services.sorted() {
            let folder = "Tests/Units/\(service)Tests"
            let files = Repository.files.filter { $0.path.hasPrefix(folder + "/") }
            let hasTests = files.flatMap(\.code).contains { $0.has("@Test") }
            #expect(hasTests, "\(folder) has no test")
            #expect(targets.contains("\(service)Tests"), "\(folder) is no test target of Package.swift")
        }
    }

    @Test("has a rule in the Makefile for every target that is named") func makefile() throws {
        let lines = try Repository.text("Makefile").split(separator: "\n")
        let targets = lines.filter { $0.hasPrefix(".PHONY:") }.flatMap { $0.split(separator: " ").dropFirst() }
        #expect(targets.count > 10)
        for target in targets {
            #expect(lines.contains { $0.hasPrefix("\(target):") }, "Makefile: \(target) has no rule")
        }
    }

    @Test("imports along the arrows") func imports() { judge(Repository.sources.flatMap(ImportRule.check)) }

    @Test("calls nothing that is banned") func calls() { judge(Repository.sources.flatMap(WordRules.calls)) }

    @Test("names no command-line flag in the services") func flags() {
        judge(Repository.sources.flatMap(ErrorRules.flags))
    }

    @Test("gives a reason with every code that has several meanings") func reasons() {
        judge(Repository.sources.flatMap(ErrorRules.reasons))
    }

    @Test("looks for no words in a message") func messages() { judge(Repository.sources.flatMap(ErrorRules.messages)) }

    @Test("looks whether what it writes was written") func output() {
        judge(Repository.sources.flatMap(OutputRule.check))
    }

    @Test("explains what the compiler cannot check") func unsafety() {
        judge(Repository.sources.flatMap(WordRules.unsafety))
    }

    @Test("keeps clocks, chance and suspension out of the replicated core") func purity() {
        judge(Repository.sources.flatMap(WordRules.purity))
    }

    @Test("walks no dictionary in the replicated core") func order() {
        judge(Repository.sources.flatMap(OrderRule.check))
    }

    @Test("does not suspend inside a tuple that it returns") func tuples() {
        judge(Repository.written.flatMap(WordRules.tuples))
    }

    @Test("has no task-local function") func taskLocals() { judge(Repository.written.flatMap(WordRules.taskLocals)) }

    @Test("has one assignment a line") func assignments() { judge(Repository.written.flatMap(WordRules.assignments)) }

    @Test("has no leftover notes") func leftovers() { judge(Repository.written.flatMap(WordRules.leftovers)) }

    @Test("shares by package and tests what is shared") func access() {
        judge(Repository.written.flatMap(WordRules.access))
    }

    @Test("has files of a readable length") func fileSize() { judge(Repository.written.flatMap(SizeRules.file)) }

    @Test("has functions of a readable length") func functionSize() {
        judge(Repository.sources.flatMap(SizeRules.functions))
    }

    @Test("has lines that fit") func lineLength() { judge(Repository.written.flatMap(SizeRules.lines)) }

    @Test("describes what modules share") func summary() {
        let requirements = DeclarationRules.requirements(in: Repository.sources)
        judge(Repository.sources.flatMap { DeclarationRules.summary($0, requirements: requirements) })
    }

    @Test("calls no type like its module") func typeName() {
        judge(Repository.sources.flatMap(DeclarationRules.typeName))
    }

    @Test("has exceptions only for files that exist, each with a reason") func exceptions() {
        for exception in Exception.table {
            let lines = Repository.sources.first { $0.path == exception.path }?.lines ?? []
            #expect(lines.contains { $0.contains(exception.text) }, "nothing for the exception \(exception.path)")
            #expect(exception.reason.count > 10, "no reason for the exception \(exception.path)")
        }
    }

    private func judge(_ findings: [Finding]) {
        let remaining = findings.filter { finding in
            let file = Repository.files.first { $0.path == finding.path }
            let line = file.map { finding.line <= $0.lines.count ? $0.lines[finding.line - 1] : "" } ?? ""
            return !Exception.table.contains { $0.covers(finding, line: line) }
        }
        for finding in remaining.prefix(100) { Issue.record("\(finding)") }
        if remaining.count > 100 { Issue.record("and \(remaining.count - 100) more") }
    }
}
