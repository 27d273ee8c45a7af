import KeyModel
import MountOperations
import ServiceCore
import ServiceHarness
import Testing

/// Stands for the service of an engine during a removal.
private enum Contents: MountContents {
    case empty, inUse, interrupted

    func isEmpty(_ mount: Mount, of tenant: TenantName, at runtime: PlacementRuntime) -> Bool { self != .inUse }

    func destroyRest(of mount: Mount, tenant: TenantName, at runtime: PlacementRuntime, in context: RequestContext)
        async throws(KMSError)
    {
        if self == .interrupted { throw KMSError(.overloaded, "the test interrupts the removal") }
    }
}

/// Calls about the mounts of one tenant of `eu`, as `Federation.workload` at one node.
private struct Caller {
    let node: FederationNode
    let placement: PlacementName
    let tenant: TenantName

    init(at node: FederationNode, tenant: String = "acme") throws {
        self.node = node
        self.tenant = try TenantName(tenant)
        placement = try PlacementName("eu")
    }

    var service: MountService { MountService(core: node.core) }

    func add(_ path: String) async throws {
        _ = try await service.add(
            path, engine: .secrets, settings: MountSettings(), to: tenant, in: placement, idempotencyKey: [],
            context: node.context())
    }

    func tune(_ path: String, description: String) async throws {
        _ = try await service.tune(
            path, of: tenant, in: placement, request: description, idempotencyKey: [], context: node.context()
        ) { $0.settings.description = description }
    }

    func remove(_ path: String, with contents: Contents = .empty) async throws {
        _ = try await service.remove(
            path, of: tenant, in: placement, idempotencyKey: [], contents: { _ in contents }, context: node.context())
    }

    func paths() async throws -> [String] {
        try await service.list(of: tenant, in: placement, context: node.context()).map(\.path)
    }

    func mount(holding path: String) throws -> Mount? {
        try service.mount(holding: path, of: tenant, at: #require(node.runtime))
    }
}

@Suite("The mounts of a tenant", .serialized, .timeLimit(.minutes(5)))
struct MountServiceTests {
    private func run(_ body: (Caller) async throws -> Void) async throws {
        try await Federation.runAtHighestLevel { federation in
            try await federation.allow([.action(.manageMounts)])
            try await body(Caller(at: federation.nodes[0]))
        }
    }

    @Test func `an added mount holds the paths below it, for its tenant only`() async throws {
        try await run { caller in
            try await caller.add("/teams/shop/")
            let own = try await caller.paths()
            #expect(own == ["secret", "teams/shop", "transit"])
            #expect(try caller.mount(holding: "teams/shop/db")?.path == "teams/shop")
            #expect(try caller.mount(holding: "teams/shopping/db") == nil)
            let others = try await Caller(at: caller.node, tenant: "bank").paths()
            #expect(others == ["secret", "transit"])
        }
    }

    @Test func `a path is refused if it overlaps a mount, is reserved or is malformed`() async throws {
        try await run { caller in
            try await caller.add("teams/shop")
            for path in ["teams/shop", "teams", "teams/shop/db", "secret/shop"] {
                let error = await refusal { try await caller.add(path) }
                #expect(error?.code == .alreadyExists, "\(path)")
            }
            for path in ["sys/shop", "shop/tune", "shop//db", "shop/..", ""] {
                let error = await refusal { try await caller.add(path) }
                #expect(error?.code == .invalidRequest, "\(path)")
            }
            try await caller.add("teams/shopping")
        }
    }

    @Test func `settings change within their limits, also those of a built-in mount`() async throws {
        try await run { caller in
            try await caller.tune("secret", description: "passwords")
            let long = await refusal {
                try await caller.tune("secret", description: String(repeating: "x", count: 1025))
            }
            #expect(long?.code == .invalidRequest)
            #expect(try caller.mount(holding: "secret")?.description == "passwords")
            let unknown = await refusal { try await caller.tune("shop", description: "orders") }
            #expect(unknown?.code == .keyNotFound)
        }
    }

    @Test func `only an empty mount that is not built in is removed`() async throws {
        try await run { caller in
            try await caller.add("shop")
            let inUse = await refusal { try await caller.remove("shop", with: .inUse) }
            #expect(inUse?.code == .invalidRequest)
            #expect(try caller.mount(holding: "shop")?.isClosed == false)
            let builtIn = await refusal { try await caller.remove("secret") }
            #expect(builtIn?.code == .invalidRequest)

            // The second removal finds no mount, which is no error.
            for _ in 0..<2 { try await caller.remove("shop") }
            let left = try await caller.paths()
            #expect(left == ["secret", "transit"])
        }
    }

    @Test func `an interrupted removal leaves the mount closed, and the next one finishes it`() async throws {
        try await run { caller in
            try await caller.add("shop")
            let interrupted = await refusal { try await caller.remove("shop", with: .interrupted) }
            #expect(interrupted?.code == .overloaded)
            let tuned = await refusal { try await caller.tune("shop", description: "orders") }
            #expect(tuned?.reason == .mountClosed)
            let added = await refusal { try await caller.add("shop") }
            #expect(added?.reason == .mountClosed)

            try await caller.remove("shop")
            #expect(try caller.mount(holding: "shop") == nil)
        }
    }

    @Test func `no group of actions lets a caller manage mounts`() async throws {
        try await Federation.runAtHighestLevel { federation in
            let caller = try Caller(at: federation.nodes[0])
            let listed = await refusal { try await caller.paths() }
            let added = await refusal { try await caller.add("shop") }
            let tuned = await refusal { try await caller.tune("secret", description: "passwords") }
            let removed = await refusal { try await caller.remove("shop") }
            for error in [listed, added, tuned, removed] { #expect(error?.code == .permissionDenied) }
        }
    }
}
