import KeyModel
import SecretOperations
import ServiceCore
import ServiceHarness
import StrictJSON
import Testing

/// Calls about the secret `eu/acme/secret/shop/db`, unless they name another, as `Federation.workload` at one node.
private struct Caller {
    static let path = "secret/shop/db"

    let node: FederationNode
    var token: ConsistencyToken?

    var service: SecretService { SecretService(core: node.core) }
    var context: RequestContext { node.context(token: token) }

    func name(_ path: String = path) throws -> SecretName { try SecretName(parsing: "eu/acme/\(path)") }

    @discardableResult
    func put(_ text: String, to path: String = path, cas: UInt64? = nil, idempotencyKey: [UInt8] = []) async throws
        -> Written<SecretReading>
    {
        try await service.put(
            JSON(parsing: Array(text.utf8)), to: name(path), cas: cas, idempotencyKey: idempotencyKey, in: context)
    }

    func patch(_ text: String) async throws {
        _ = try await service.patch(
            name(), with: JSON(parsing: Array(text.utf8)), cas: nil, idempotencyKey: [], in: context)
    }

    /// Returns nil for a deleted or destroyed version.
    func read(version: UInt64 = 0) async throws -> String? {
        let reading = try await service.read(name(), version: version, in: context)
        return reading.value.map { String(decoding: $0, as: UTF8.self) }
    }
}

@Suite("Secrets with versions", .serialized, .timeLimit(.minutes(5)))
struct SecretServiceTests {
    private let first = #"{"password":"first"}"#
    private let second = #"{"password":"second"}"#

    private func run(_ body: (Federation, Caller) async throws -> Void) async throws {
        try await Federation.runAtHighestLevel { federation in
            try await body(federation, Caller(node: federation.nodes[0]))
        }
    }

    @Test func `every holder reads each version, and a node outside reads none`() async throws {
        try await run { federation, caller in
            try await caller.put(first)
            let written = try await caller.put(second)
            #expect(written.value.version.number == 2)
            for holder in federation.holders {
                let reader = Caller(node: holder, token: written.token)
                let values = try await [reader.read(), reader.read(version: 1)]
                #expect(values == [second, first])
            }
            let outside = await refusal { try await Caller(node: federation.outsider).read() }
            #expect(outside?.code == .sovereigntyViolation)
        }
    }

    @Test func `a retry adds no version, and a write over another version than the current one is refused`()
        async throws
    {
        try await run { _, caller in
            for _ in 0..<2 {
                let written = try await caller.put(first, cas: 0, idempotencyKey: [1])
                #expect(written.value.version.number == 1)
            }
            let outdated = await refusal { try await caller.put(second, cas: 0) }
            #expect(outdated?.refusalReason == .secretCASMismatch)

            _ = try await caller.service.configure(
                caller.name(), settings: SecretSettings.Change(requiresCAS: true), metadata: nil, idempotencyKey: [],
                in: caller.context)
            let unchecked = await refusal { try await caller.put(second) }
            #expect(unchecked?.refusalReason == .secretCASRequired)
            let checked = try await caller.put(second, cas: 1)
            #expect(checked.value.version.number == 2)
        }
    }

    @Test func `a patch merges into the current version, unless that is deleted`() async throws {
        try await run { _, caller in
            try await caller.put(#"{"user":"shop","password":"first"}"#)
            try await caller.patch(#"{"password":null,"host":"db"}"#)
            let merged = try await caller.read(version: 2)
            #expect(merged == #"{"user":"shop","host":"db"}"#)

            _ = try await caller.service.delete(nil, of: caller.name(), idempotencyKey: [], in: caller.context)
            let error = await refusal { try await caller.patch(second) }
            #expect(error?.reason == .notFound(.version))
        }
    }

    @Test func `a deleted version comes back, a destroyed one does not, and a removed secret begins anew`() async throws
    {
        try await run { _, caller in
            let name = try caller.name()
            try await caller.put(first)
            try await caller.put(second)
            _ = try await caller.service.delete([1, 2], of: name, idempotencyKey: [], in: caller.context)
            let deleted = try await [caller.read(version: 1), caller.read(version: 2)]
            #expect(deleted == [nil, nil])

            _ = try await caller.service.destroy([1], of: name, idempotencyKey: [], in: caller.context)
            _ = try await caller.service.undelete([1, 2], of: name, idempotencyKey: [], in: caller.context)
            let undeleted = try await [caller.read(version: 1), caller.read(version: 2)]
            #expect(undeleted == [nil, second])

            _ = try await caller.service.remove(name, idempotencyKey: [], in: caller.context)
            let removed = await refusal { try await caller.read() }
            #expect(removed?.reason == .notFound(.resource(kind: "kv-secret")))
            let written = try await caller.put(first)
            #expect(written.value.version.number == 1)
        }
    }

    @Test func `a list has one level or all, and continues behind a name`() async throws {
        try await run { _, caller in
            for path in ["shop/mail", "bank", "shop/db"] { try await caller.put(first, to: "secret/\(path)") }
            let mount = try caller.name("secret")
            let level = try await caller.service.list(mount, in: caller.context)
            #expect(level == ["bank", "shop/"])
            let all = try await caller.service.list(mount, isRecursive: true, in: caller.context)
            #expect(all == ["bank", "shop/db", "shop/mail"])
            let page = try await caller.service.list(
                mount, isRecursive: true, after: "bank", limit: 1, in: caller.context)
            #expect(page == ["shop/db"])
        }
    }

    @Test func `a secret is a JSON object below a mount for secrets`() async throws {
        try await run { _, caller in
            let array = await refusal { try await caller.put("[1]") }
            #expect(array?.code == .invalidRequest)
            for path in ["secret", "unmounted/db", "transit/db"] {
                let error = await refusal { try await caller.put(first, to: path) }
                #expect(error?.code == .invalidRequest, "\(path)")
            }
        }
    }

    @Test func `whoever may only create secrets neither replaces nor reads one`() async throws {
        try await run { federation, caller in
            try await federation.allow([.action(.createSecret)])
            try await caller.put(first)
            let replaced = await refusal { try await caller.put(second) }
            #expect(replaced?.code == .permissionDenied)
            let read = await refusal { try await caller.read() }
            #expect(read?.code == .permissionDenied)

            try await federation.allow([.action(.readSecret)])
            let value = try await caller.read()
            #expect(value == first)
        }
    }
}
