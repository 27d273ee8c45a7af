import Serving

/// Routes with their metrics. The first route that has a request's path and method serves it.
struct RouteTable: Sendable {
    /// A route, and what its pattern has found in a path.
    struct Match: Sendable {
        let route: VaultRoute
        let operation: ServedOperation
        let captures: [String: String]
    }

    enum Lookup: Sendable {
        case found(Match)
        case otherMethod
        case noPath
    }

    private let entries: [(route: VaultRoute, operation: ServedOperation)]

    init(_ routes: [VaultRoute], runner: CallRunner) {
        var operations: [String: ServedOperation] = [:]
        entries = routes.map { route in
            let operation =
                operations[route.name] ?? runner.operation(named: "vault.\(route.name)", exemptFrom: route.exemptions)
            operations[route.name] = operation
            return (route, operation)
        }
    }

    func lookUp(_ method: VaultMethod, _ segments: ArraySlice<String>) -> Lookup {
        for (route, operation) in entries where route.method == method {
            guard let captures = route.captures(in: segments) else { continue }
            return .found(Match(route: route, operation: operation, captures: captures))
        }
        return entries.contains { $0.route.captures(in: segments) != nil } ? .otherMethod : .noPath
    }
}
