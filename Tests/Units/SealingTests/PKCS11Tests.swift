import Files
import Foundation
import KeyCrypto
import Sealing
import TestSupport
import Testing

@Suite("PKCS #11 seals", .serialized, .enabled(if: SoftHSM.isInstalled, "\(SoftHSM.absence)"))
struct PKCS11Tests {
    private var modules: Set<Int32> { Set(SoftHSM.moduleProcesses(of: getpid())) }

    private func node() throws -> SealedNode {
        let node = try SealedNode()
        node.hasPassphrase = false
        return node
    }

    @Test(
        arguments: [
            (["--keygen", "--key-type", "aes:32", "--sensitive"], 1),
            (["--keygen", "--key-type", "aes:32", "--sensitive", "--allowed-mechanisms", "AES-CBC"], 2),
            (["--keypairgen", "--key-type", "rsa:2048"], 4),
        ] as [([String], UInt8)])
    func `a key of the token opens the node, and another of its name does not`(key: [String], mechanism: UInt8) throws {
        let node = try node()
        let token = try node.token("hsm", key: key)
        try node.configure(["hsm": token.definition()])
        try node.start().put(epoch: 1)
        let restarted = try node.start()
        #expect(restarted.epochNumbers == [1] && restarted.keyring.status.first?.binding == .holds)
        // Magic, generation, count, name, kind and length come before the mechanism.
        #expect(try node.keyringFiles()[0][5 + 8 + 1 + 5 + 1 + 2] == mechanism)
        try token.setAway(true)
        try token.make(key: key)
        #expect(try !node.keyring().isOpen)
    }

    @Test func `a second key with the label closes no seal, and is not taken by a rotation`() throws {
        let node = try node()
        let key = ["--keygen", "--key-type", "aes:32", "--sensitive", "--id"]
        let token = try node.token("hsm", key: key + ["01"])
        try node.configure(["hsm": token.definition()])
        try node.start().put(epoch: 1)
        let made = try runProgram(
            "/usr/bin/pkcs11-tool",
            ["--module", SoftHSM.module, "--login", "--pin", SoftHSM.pin, "--label", "root"] + key + ["02"],
            environment: ["SOFTHSM2_CONF": "\(token.folder)/softhsm2.conf"])
        try #require(made.code == 0, "\(made)")
        try node.start().keyring.rotate()
        #expect(try node.start().epochNumbers == [1])
        #expect(try node.folder.bytes("data/secrets/hsm.key-id") == Array("01".utf8))
    }

    @Test func `a session is kept, and comes back after its process or the token was gone`() throws {
        let node = try node()
        let token = try node.token("hsm")
        try node.configure(["hsm": token.definition()])
        let running = try node.start()
        let first = modules
        running.watch()
        #expect(first.count == 1 && modules == first)

        for pid in first { kill(pid, SIGKILL) }
        running.watch()
        #expect(running.problem(of: "hsm") == nil && modules.count == 1 && modules != first)

        try token.setAway(true)
        running.watch()
        #expect(running.problem(of: "hsm")?.code == .unavailable)
        try running.put(epoch: 1)
        try token.setAway(false)
        running.watch()
        #expect(running.problem(of: "hsm") == nil)
        running.keyring.close()
        #expect(modules.isEmpty)
    }

    @Test func `a node whose only HSM is lost is saved while it runs`() throws {
        let node = try node()
        let (old, new) = (try node.token("old"), try node.token("new"))
        try node.configure(["old": old.definition()])
        let running = try node.start()
        try running.put(epoch: 1)
        try old.setAway(true)
        try node.configure(["new": new.definition()])
        try running.keyring.add("new")
        try running.keyring.rotate(removing: ["old"])
        #expect(try node.start().epochNumbers == [1])
    }

    @Test func `a kept session does not vouch for a seal that a start could not reach`() throws {
        let node = try SealedNode()
        let (token, link) = (try node.token("hsm"), "\(node.path)/module.so")
        try FileManager.default.createSymbolicLink(atPath: link, withDestinationPath: SoftHSM.module)
        try node.configure(["hsm": token.definition(module: link)])
        let running = try node.start()
        try FileManager.default.removeItem(atPath: link)
        running.watch()
        #expect(running.problem(of: "hsm")?.code == .unavailable)
        #expect(refusal { try running.keyring.rotate(removing: ["passphrase"]) } == .unavailable)
    }

    @Test func `a new node is not made without one of its seals`() throws {
        let node = try node()
        let (first, second) = (try node.token("first"), try node.token("second"))
        try node.configure(["first": first.definition(), "second": second.definition()])
        try second.setAway(true)
        #expect(refusal { _ = try node.keyring() } == .unavailable)
        #expect(try node.folder.names(in: "data/secrets").isEmpty)
    }

    @Test func `a wrong PIN is tried once, until its file changes or somebody asks`() throws {
        let node = try node()
        let token = try node.token("hsm")
        try node.configure(["hsm": token.definition()])
        let running = try node.start()
        let watch = { () -> SealError? in
            running.watch()
            return running.problem(of: "hsm")
        }
        try node.write("pin-0815", to: "hsm/pin")
        let problem = try #require(watch())
        #expect(problem.code == .wrongPIN && !problem.description.contains("0815"))
        // Whoever asks a token that is away learns that.
        try token.setAway(true)
        #expect(watch()?.code == .wrongPIN)
        #expect(try node.keyring().status.first?.proof.problem?.code == .wrongPIN)
        try running.keyring.prove([])
        #expect(running.problem(of: "hsm")?.code == .unavailable)
        try token.setAway(false)
        #expect(watch()?.code == .wrongPIN)
        try node.write("\u{FEFF}\(SoftHSM.pin)\r\n", to: "hsm/pin")
        #expect(watch() == nil)
    }

    @Test(arguments: [
        ("abort();", "has exited"), ("for (;;) pause();", "did not answer"), ("return 5;", "CKR_GENERAL_ERROR"),
    ])
    func `a module that crashes, hangs or fails leaves the other seal`(body: String, cause: String) throws {
        let node = try node()
        let (first, second) = (try node.token("first"), try node.token("second"))
        try node.configure(["first": first.definition(), "second": second.definition()])
        let before = try node.start()
        try before.put(epoch: 1)
        before.keyring.close()
        try node.write("void abort(void); int pause(void); long C_GetFunctionList(void *list) { \(body) }", to: "bad.c")
        let module = "\(node.path)/bad.so"
        let built = try runProgram("/usr/bin/env", ["clang", "-shared", "-fPIC", "-o", module, "\(node.path)/bad.c"])
        try #require(built.code == 0, "\(built)")
        try node.configure(["first": first.definition(module: module), "second": second.definition()])
        if cause == "did not answer" { node.timeout = .seconds(5) }
        let running = try node.start()
        #expect(running.keyring.opener == "second" && running.epochNumbers == [1])
        #expect(running.problem(of: "first")?.description.contains(cause) == true)
        running.keyring.close()
        #expect(modules.isEmpty)
    }
}
