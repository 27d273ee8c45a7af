import Testing

/// Each rule on small samples: what it must find and what it must leave alone.
@Suite("The rules")
struct RuleTests {
    private func lines(_ check: (SourceFile) -> [Finding], _ text: String, module: String = "Audit") -> [Int] {
        check(SourceFile(path: "Sources/Keys/\(module)/Sample.swift", text: text + "\n")).map(\.line)
    }

    @Test(
        "Comments and strings are no code",
        arguments: [
            ("a // try! b", "a          "), ("a /* x /* y */ z */ b", "a                   b"),
            ("let s = \"try! \\(f(\"x\") + 1)!\"; g", "let s = \"         \" \"       \"; g"),
            ("let s = #\"a\\(b)\"c\"#; d", "let s =  \"       \" ; d"), ("f(\"//\") // x", "f(\"  \")     "),
        ]) func blanking(text: String, code: String)
    { #expect(CodeText.blanked(text) == code) }

    @Test("A flag in a service's string is found, and one in a comment or a protocol is not") func flags() {
        let text = "// See --hold.\nlet advice = \"add --hold\"\n"
        #expect(ErrorRules.flags(SourceFile(path: "Sources/Services/A/B.swift", text: text)).map(\.line) == [2])
        #expect(ErrorRules.flags(SourceFile(path: "Sources/Protocols/A/B.swift", text: text)).isEmpty)
    }

    @Test("An ambiguous code without a reason is found") func reasons() {
        let text = "KMSError(.keyNotFound, a)\nKMSError(\n    .invalidKeyState, b)\nKMSError(.stale, c)\n"
        #expect(ErrorRules.reasons(SourceFile(path: "Sources/Services/A/B.swift", text: text)).map(\.line) == [1, 3])
    }

    @Test("A search for words in a message is found, except in the file for the releases") func messages() {
        let text = """
            error.message.hasPrefix("no such")
            status?.message?.lowercased().contains("gone")
            error.description.firstRange(of: "403")
            error.message == "unknown method"
            error.message == "" || error.message.contains(secret) || name.hasPrefix("rsa") // message.contains("a")
            """
        let find = { (name: String) in
            ErrorRules.messages(SourceFile(path: "Sources/Protocols/A/\(name).swift", text: text)).map(\.line)
        }
        #expect(find("B") == [1, 2, 3, 4])
        #expect(find("ReleasedMessages").isEmpty)
    }

    @Test("A multi-line string keeps its line breaks and loses its text") func multiline() {
        #expect(CodeText.blanked("a\n\"\"\"\n x! \"q\" \n\"\"\"\nb").split(separator: "\n").count == 5)
        #expect(!CodeText.blanked("a\n\"\"\"\n x! \"q\" \n\"\"\"\nb").contains("x"))
    }

    @Test(
        "Imports against the arrows are found",
        arguments: [
            ("import Foundation", "Raft", 1), ("import Cluster", "NodeEndpoints", 1),
            ("package import Storage", "NodeEndpoints", 1),
            ("import struct KeyCrypto.Envelope", "NodeEndpoints", 1), ("@preconcurrency import Foundation", "Audit", 1),
            ("import SQLite", "Audit", 0), ("import NIOCore", "NodeEndpoints", 0), ("import NIOCore", "Audit", 1),
            ("import SQLite", "Cluster", 1), ("// import Foundation", "Raft", 0), ("import Raft", "Simulation", 0),
            (
                "#if canImport(FoundationEssentials)\nimport FoundationEssentials\n#else\nimport Foundation\n#endif",
                "Audit", 0
            ),
        ]) func imports(text: String, module: String, count: Int)
    { #expect(lines(ImportRule.check, text, module: module).count == count) }

    @Test("The manifest's arrows are read") func manifest() {
        let text = """
            let nio: Target.Dependency = .product(name: "NIOCore", package: "swift-nio")
            .target(name: "Raft", dependencies: ["Cluster", nio]), .target(name: "Wire"), .target(
                name: "Cluster", dependencies: ["Raft"])
            """
        let expected: [String: Set<String>] = ["Raft": ["Cluster", "NIOCore"], "Wire": [], "Cluster": ["Raft"]]
        #expect(ImportRule.dependencies(inManifest: text) == expected)
    }

    @Test(
        "Banned calls are found",
        arguments: [
            ("fatalError(\"x\")", 1), ("Task.detached { }", 1), ("// SAFETY: nobody calls it\nfatalError()", 0),
            ("Task { }", 0), ("rule.survive == .region", 1), ("rule.survive.covers(.region)", 0),
            ("// fatalError(a)", 0),
        ]) func calls(text: String, count: Int)
    { #expect(lines(WordRules.calls, text).count == count) }

    @Test(
        "Unchecked output is found",
        arguments: [
            ("print(a)", 1), ("  debugPrint(a)", 1), ("a.print(b)", 0), ("func print(_ x: Int)", 0),
            ("fingerprint(a)", 0), ("fputs(a, stdout)", 1), ("try Console.say(a)", 0), ("try? Console.say(a)", 1),
            ("FileHandle.standardOutput.write(a)", 1), ("process.standardOutput = a", 0),
            ("Glibc.write(STDOUT_FILENO, a, 1)", 1), ("addopen(&a, STDOUT_FILENO, b)", 0),
            ("_ = write(file, a, 1)", 1), ("_ = a.withUnsafeBytes { pwrite(file, $0.baseAddress, 1, 0) }", 1),
            ("guard write(file, a, 1) == 1 else {", 0), ("_ = fsync(file)", 1), ("_ = files.createFile(atPath: a)", 1),
            ("try? PrivateFile.write(a, to: b)", 1), ("try PrivateFile.write(a, to: b)", 0), ("_ = rewrite(a)", 0),
        ])
    func output(text: String, count: Int) {
        #expect(lines(OutputRule.check, text).count == count)
        #expect(lines(OutputRule.check, text, module: "claviger").count == count)
    }

    @Test("One module prints, and it too looks whether it did") func printer() {
        #expect(lines(OutputRule.check, "Glibc.write(STDOUT_FILENO, a, 1)", module: OutputRule.printer).isEmpty)
        #expect(lines(OutputRule.check, "_ = write(1, a, 1)", module: OutputRule.printer) == [1])
    }

    @Test(
        "Unchecked promises need a reason",
        arguments: [
            ("extension A: @unchecked Sendable {}", 1), ("nonisolated(unsafe) var a = 1", 1),
            ("@preconcurrency import A", 1), ("// SAFETY: one owner.\n\n\nextension A: @unchecked Sendable {}", 0),
            ("extension A: Sendable {}", 0),
        ]) func unsafety(text: String, count: Int)
    { #expect(lines(WordRules.unsafety, text).count == count) }

    @Test(
        "The pure modules stay pure",
        arguments: [
            ("func a() async {}", "Raft", 1), ("await a()", "Storage", 1), ("await a()", "Peering", 0),
            ("let d = Date()", "Raft", 1), ("var g = SystemRandomNumberGenerator()", "KeyModel", 1),
            ("let m = Mutex(0)", "Raft", 1), ("var x: Double", "KeyModel", 1),
            ("let a = list.randomElement()", "Raft", 1),
            ("let a = Int.random(in: 0..<9, using: &generator)", "Raft", 0), ("let updated = a.updateDate", "Raft", 0),
            ("// async", "Raft", 0), ("var isAsync: Bool", "Raft", 0),
        ]) func purity(text: String, module: String, count: Int)
    { #expect(lines(WordRules.purity, text, module: module).count == count) }

    @Test(
        "Walks over dictionaries and sets are found",
        arguments: [
            ("var a: [Int: Int]\nfor x in a {", 1), ("let a = Set<Int>()\nlet b = a.map { $0 }", 1),
            ("var a: Set<Int>\nArray(a)", 1), ("var a: [Int: Int]\nfor x in a.keys.sorted() {", 0),
            ("var a: [Int]\nfor x in a {", 0), ("var a: [Int: Int]\na[1]", 0),
            ("var a: [Int: [Int]] = [:]\nfor (k, v) in self.a {", 1),
            ("var a: [Int: Int]\nfor x in a.values where x > 1 {", 1),
        ]) func order(text: String, count: Int)
    { #expect(lines(OrderRule.check, text, module: "Raft").count == count) }

    @Test(
        "Suspensions inside a returned tuple are found",
        arguments: [
            ("group.addTask { (a, await b()) }", 1), ("return (a, .success(try await b(c)))", 1),
            ("  (a(b), c ? d : await e())", 1), ("return (a, b)", 0), ("let (a, b) = await c()", 0),
            ("return a(b, await c())", 0), ("return (try await a(b, c))", 0),
        ]) func tuples(text: String, count: Int)
    { #expect(lines(WordRules.tuples, text).count == count) }

    @Test(
        "A task-local function is found",
        arguments: [("@TaskLocal static var f: (@Sendable () -> Void)?", 1), ("@TaskLocal static var f: Observer?", 0)])
    func taskLocals(text: String, count: Int) { #expect(lines(WordRules.taskLocals, text).count == count) }

    @Test(
        "Several assignments in one statement are found",
        arguments: [
            ("(a, b) = (x, y)", 1), (".with { ($0.a, $0.b) = (f(x), y) }", 1), ("let (a, b) = (", 1),
            ("var (a, b): (Int, Int) = (0, 0)", 1), ("var a: (Int, Int) = (0, 0)", 0), ("let (a, b) = f(x, y)", 0),
            ("let (a, b) = (x - min(y, z)).f(c, d)", 0),
        ]) func assignments(text: String, count: Int)
    { #expect(lines(WordRules.assignments, text).count == count) }

    @Test(
        "Leftover notes are found",
        arguments: [("// TO" + "DO: later", 1), ("// FIX" + "ME", 1), ("let todo = 1", 0), ("mastodon", 0)])
    func leftovers(text: String, count: Int) { #expect(lines(WordRules.leftovers, text).count == count) }

    @Test(
        "Public declarations are found",
        arguments: [
            ("public struct A {}", 1), ("  public func a()", 1), ("package struct A {}", 0),
            ("open class A {}", 1), ("let open = 1", 0), ("open(path)", 0), ("case public", 0),
            ("@testable import Raft", 1),
        ]) func access(text: String, count: Int)
    { #expect(lines(WordRules.access, text).count == count) }

    @Test("Long files, functions and lines are found at their limits") func sizes() {
        let body = { (count: Int) in "func a() {\n" + String(repeating: "    b()\n", count: count - 2) + "}" }
        #expect(lines(SizeRules.functions, body(60)).isEmpty)
        #expect(lines(SizeRules.functions, body(61)) == [1])
        #expect(lines(SizeRules.file, String(repeating: "\n", count: 399)).isEmpty)
        #expect(lines(SizeRules.file, String(repeating: "\n", count: 400)) == [401])
        #expect(lines(SizeRules.lines, String(repeating: "é", count: 120)).isEmpty)
        #expect(lines(SizeRules.lines, String(repeating: "x", count: 121)) == [1])
    }

    @Test("Functions are read with their whole signatures, requirements have no bodies") func functions() {
        let text = """
            protocol P {
                func a() -> Int
                func b(
                    x: Int
                ) throws -> [Int]
            }
            struct S {
                init(
                    a: @escaping () -> Void = { }
                ) {
                }
                static func < (a: S, b: S) -> Bool { true }
                func c<T>(_ x: T)
                where T: P {
                    if true { }
                }
            }
            """
        let bodies = FunctionReader.bodies(in: SourceFile(path: "Sources/A/B.swift", text: text + "\n").code)
        #expect(bodies.map { "\($0.name) \($0.first)-\($0.last)" } == ["init 7-10", "func < 11-11", "func c 12-15"])
    }

    @Test(
        "Shared types and functions without a summary are found",
        arguments: [
            ("package struct A {", 1), ("/// Does.\npackage struct A {", 0),
            ("/// Does.\n@frozen\npackage struct A {", 0), ("    package static func a() {", 1),
            ("package init() {}", 0), ("package var a: Int", 0), ("struct A {", 0),
            ("package static func == (a: A, b: A) -> Bool {", 0), ("package func hash(into hasher: inout Hasher) {", 0),
            ("package import Raft", 0), ("package final class A {", 1), ("package class func a() {", 1),
            ("// Not this.\npackage enum A {", 1),
        ])
    func summary(text: String, count: Int) {
        let requirements = DeclarationRules.requirements(in: [])
        #expect(lines({ DeclarationRules.summary($0, requirements: requirements) }, text).count == count)
    }

    @Test("Implementations of requirements are described at the protocol") func requirements() {
        let file = SourceFile(
            path: "Sources/A/B.swift", text: "protocol P {\n    func send(_ a: Int)\n}\nfunc other() {}\n")
        let names = DeclarationRules.requirements(in: [file])
        #expect(names.contains("send"))
        #expect(!names.contains("other"))
    }

    @Test("A type that bears its module's name is found") func typeName() {
        #expect(lines(DeclarationRules.typeName, "struct Audit {}") == [1])
        #expect(lines(DeclarationRules.typeName, "struct AuditLog {}").isEmpty)
    }

    @Test("An exception covers its rule, file and text only") func exceptions() {
        let exception = Exception(path: "Sources/A/B.swift", text: "x", reason: "because it is proven")
        func covers(_ rule: Rule, _ path: String, _ line: String) -> Bool {
            exception.covers(Finding(rule: rule, path: path, line: 1, message: ""), line: line)
        }
        #expect(covers(.output, "Sources/A/B.swift", "a x b"))
        #expect(!covers(.output, "Sources/A/B.swift", "a b"))
        #expect(!covers(.output, "Sources/A/C.swift", "x"))
        #expect(!covers(.calls, "Sources/A/B.swift", "x"))
    }
}
