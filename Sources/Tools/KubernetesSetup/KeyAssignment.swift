import Bytes
import Crypto
import Sovereignty

/// A key, and the resources that it encrypts.
package struct KeyAssignment: Sendable {
    /// As many as one plugin has sockets.
    private static let maximumKeys = 16

    /// The full name, `placement/tenant/key`.
    package let key: String
    package let placement: String
    let tenant: String
    let name: String
    let resources: [ResourcePattern]

    /// Reads `KEY` or `KEY=RESOURCE,RESOURCE`. Without resources the key encrypts Secrets.
    package init(parsing text: String) throws(SetupError) {
        key = String(text.prefix { $0 != "=" })
        let parts = key.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 3, parts.dropLast().allSatisfy(NameRules.isName), NameRules.isKeyPart(parts[2]) else {
            throw SetupError("'\(key)' is not a key's name, which has the form placement/tenant/key")
        }
        placement = parts[0]
        tenant = parts[1]
        name = parts[2]
        let list = text == key ? "secrets" : text.dropFirst(key.count + 1)
        var resources: [ResourcePattern] = []
        for entry in list.split(separator: ",", omittingEmptySubsequences: false) {
            let new = try ResourcePattern(parsing: String(entry))
            if let old = resources.first(where: { $0.covers(new) || new.covers($0) }) {
                throw SetupError("the resources '\(old.text)' and '\(new.text)' overlap; keep only one of them")
            }
            resources.append(new)
        }
        self.resources = resources.sorted { $0.text < $1.text }
    }

    /// Depends on the key alone. A provider's name is stored in every object, so it must be the same on every machine,
    /// and must stay when keys are added or given in another order.
    var digest: String { Hexadecimal.encode(SHA256.hash(data: Array(key.utf8)).prefix(4)) }

    /// Metrics show this name, so it contains neither the tenant nor the key.
    package var socketName: String { "\(placement.prefix(20))-\(digest)" }

    package var providerName: String { "claviger-\(socketName)" }

    package var resourceNames: [String] { resources.map(\.text) }

    /// Sorts the keys as an API server requires: no wildcard stands before a resource that it covers. The result does
    /// not depend on the order of the input.
    static func ordered(_ keys: [KeyAssignment]) throws(SetupError) -> [KeyAssignment] {
        guard (1...maximumKeys).contains(keys.count) else {
            throw SetupError("a cluster has 1 to \(maximumKeys) keys, not \(keys.count)")
        }
        var waiting = keys.sorted { $0.key < $1.key }
        for (index, first) in waiting.enumerated() {
            for second in waiting[(index + 1)...] { try first.checkDistinct(from: second) }
        }
        var result: [KeyAssignment] = []
        while !waiting.isEmpty {
            guard let next = waiting.firstIndex(where: { !waiting.contains(where: $0.masks) }) else {
                throw SetupError(
                    "the wildcards of \(waiting.map(\.key).joined(separator: " and ")) cover each other's resources, "
                        + "which an API server refuses in every order; give one wildcard a key of its own")
            }
            result.append(waiting.remove(at: next))
        }
        return result
    }

    private func masks(_ other: KeyAssignment) -> Bool {
        key != other.key && resources.contains { other.resources.contains(where: $0.covers) }
    }

    private func checkDistinct(from other: KeyAssignment) throws(SetupError) {
        guard key != other.key else {
            throw SetupError("the key \(key) is given twice; list its resources once, as in \(key)=secrets,configmaps")
        }
        guard socketName != other.socketName else {
            throw SetupError("the keys \(key) and \(other.key) would get the same provider name; rename one of them")
        }
        if let shared = resources.first(where: other.resources.contains) {
            throw SetupError(
                "both \(key) and \(other.key) would encrypt '\(shared.text)'; give each key its own resources, as in "
                    + "\(other.key)=configmaps")
        }
    }
}
