import Administration
package import ClientAPI
import Compliance
import ProgramSupport

/// What may surprise the callers of an alias after it was set.
package enum AliasAdvice {
    /// Warns on standard error, as far as the caller may see the keys.
    package static func warn(ofPointingTo key: String, awayFrom earlierKey: String?, by client: FailoverClient) async {
        if let earlierKey { await warnOfRemainders(under: earlierKey, by: client) }
        guard let target = await client.keyIfVisible(key) else { return }
        var earlier: Claviger_V1_Key?
        if let earlierKey { earlier = await client.keyIfVisible(earlierKey) }
        for warning in warnings(about: target, after: earlier) { Console.complain("warning: \(warning)") }
    }

    /// Why the key may not do for callers what the earlier one did.
    package static func warnings(about key: Claviger_V1_Key, after earlier: Claviger_V1_Key?) -> [String] {
        var warnings: [String] = []
        let state = KeyRow(key).state
        if key.state == .destroyed || key.state == .pendingDestruction || !key.enabled {
            let condition =
                switch key.state {
                case .destroyed: "destroyed"
                case .pendingDestruction: "pending destruction"
                default: "disabled"
                }
            warnings.append("\(key.name) is \(condition), so it cannot be used through the alias")
        } else if key.state != .active {
            warnings.append("\(key.name) is in the state \(state), so it cannot protect new data")
        }
        if let earlier, earlier.algorithm != key.algorithm || earlier.purpose != key.purpose {
            warnings.append(
                "\(key.name) has the algorithm \(key.algorithm) and the purpose \(key.purpose), but "
                    + "\(earlier.name) has \(earlier.algorithm) and \(earlier.purpose)")
        }
        return warnings
    }

    /// The earlier key stays in use, so only those count who may still take the alias for it.
    private static func warnOfRemainders(under name: String, by client: FailoverClient) async {
        let remainders = await client.remainders(after: .caching, of: name)
        remainders.filter {
            $0.kind != Remainder.Kind.caches.rawValue && $0.kind != Remainder.Kind.partner.rawValue
        }.warn()
        guard let date = remainders.first(where: { $0.kind == Remainder.Kind.caches.rawValue })?.until else {
            return
        }
        Console.complain("warning: through the alias, callers' caches may seal under \(name) until \(date)")
    }
}
