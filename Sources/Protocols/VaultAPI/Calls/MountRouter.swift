import HTTPEndpoints
import HTTPFormats
import HTTPServer
import KeyModel
import LoginOperations
import MountOperations
import NIOHTTP1
import ServiceCore
import Serving

/// Finds the mount and the route of a path outside `sys/` and `auth/`.
///
/// A mount in which the caller has no right is treated exactly like one that does not exist, so no answer tells the two
/// apart. The path alone then says which mount it would have, and that mount's route refuses and records the call.
struct MountRouter: Sendable {
    /// Where a request leads.
    enum Destination {
        case route(RouteTable.Match, Mount?)
        case answer(HTTPResponse)
        /// Another holder may have stored the mount or the caller's right a moment ago.
        case afterQuorumRead
    }

    private let mounts: MountService
    private let secretRoutes: RouteTable
    private let transitRoutes: RouteTable
    private let databaseRoutes: RouteTable

    init(mounts: MountService, runner: CallRunner) {
        self.mounts = mounts
        secretRoutes = RouteTable(VaultRoute.secrets, runner: runner)
        transitRoutes = RouteTable(VaultRoute.transit, runner: runner)
        databaseRoutes = RouteTable(VaultRoute.databases, runner: runner)
    }

    /// `stored` is the mount that holds the path. `isConfirmed` says that a quorum was asked after the request came.
    func destination(of target: VaultTarget, in stored: Mount?, for caller: VaultCaller, isConfirmed: Bool)
        throws(VaultError) -> Destination
    {
        if let stored {
            let lookup = lookUp(target, in: stored)
            if stored.isBuiltIn || isShown(stored, to: caller, trying: lookup.match?.route.action) {
                return try destination(of: lookup, in: stored, path: target.path)
            }
        }
        guard isConfirmed else { return .afterQuorumRead }
        let readings = readings(of: target)
        guard let first = readings.first, !readings.contains(where: { isShown($0.mount, to: caller) }) else {
            throw .noRoute(target.path)
        }
        let isStored = first.mount.path == stored?.path && first.mount.engine == stored?.engine
        return .route(first.match, isStored ? stored : first.mount)
    }

    private func isShown(_ mount: Mount, to caller: VaultCaller, trying action: Action? = nil) -> Bool {
        mounts.isShown(mount, of: caller.tenant, trying: action, at: caller.runtime, in: caller.rights)
    }

    /// The mounts in which the request would have a route, the shortest first.
    private func readings(of target: VaultTarget) -> [(mount: Mount, match: RouteTable.Match)] {
        var readings: [(mount: Mount, match: RouteTable.Match)] = []
        for end in target.segments.indices.dropFirst() {
            let path = target.segments[..<end].joined(separator: "/")
            guard path.utf8.count <= MountPath.longest else { break }
            guard (try? MountPath(parsing: path)) != nil else { continue }
            for engine in Mount.Engine.allCases {
                var mount = Mount(path: path, engine: engine)
                // A right that arrives before the route decides must not create a key without a mount.
                mount.isClosed = true
                if let match = lookUp(target, in: mount).match { readings.append((mount, match)) }
            }
        }
        return readings
    }

    private func lookUp(_ target: VaultTarget, in mount: Mount) -> RouteTable.Lookup {
        let table =
            switch mount.engine {
            case .secrets: secretRoutes
            case .transit: transitRoutes
            case .database: databaseRoutes
            }
        let depth = mount.path.utf8.count { $0 == UInt8(ascii: "/") } + 1
        return table.lookUp(target.method, target.segments.dropFirst(depth))
    }

    private func destination(of lookup: RouteTable.Lookup, in mount: Mount, path: String) throws(VaultError)
        -> Destination
    {
        switch (lookup, mount.engine) {
        case (.found(let match), _): return .route(match, mount)
        case (.otherMethod, _): throw .unsupportedMethod
        case (.noPath, .transit): throw .noRoute(path)
        case (.noPath, .database): throw Self.noRouteOfDatabases(path)
        case (.noPath, .secrets): return .answer(Self.pathOfVersionOne(in: mount))
        }
    }

    /// Vault's clients configure connections and roles in the mount.
    private static func noRouteOfDatabases(_ path: String) -> VaultError {
        var error = VaultError.noRoute(path)
        error.messages.append("this mount has only creds/ROLE: databases and roles are in claviger-database's file")
        return error
    }

    /// Clients that take a mount for KV version 1 show this warning.
    private static func pathOfVersionOne(in mount: Mount) -> HTTPResponse {
        let warning =
            "Invalid path for a versioned K/V secrets engine. Secrets are at \(mount.path)/data/PATH, and lists at "
            + "\(mount.path)/metadata/PATH. On the command line, use `vault kv`."
        let reply = VaultReply(.none, status: .notFound, warnings: [warning])
        return VaultWire.response(reply.body(requestID: HTTPRequestID.random()), status: reply.status)
    }
}

extension RouteTable.Lookup {
    fileprivate var match: RouteTable.Match? { if case .found(let match) = self { match } else { nil } }
}

extension VaultCaller {
    /// What policies need to know of the caller. No call runs in this context.
    fileprivate var rights: RequestContext {
        var context = RequestContext(
            requestID: "", principal: token.principal,
            authentication: .token(accessor: token.accessor, placement: placement), source: "",
            door: VaultEndpoint.apiName, receivedAt: 0, deadline: .now)
        context.narrowing = token.narrowing
        return context
    }
}
