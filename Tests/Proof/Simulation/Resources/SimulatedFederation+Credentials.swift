import KeyModel
import KeyReplication
import Raft

/// Operators who create and revoke credentials, each of which is a pair of rows, and I47.
extension SimulatedFederation {
    private var random: RandomStream { streams[.resources] }

    private static let mostCredentials = 3

    func nextCredentialChange(of tenant: TenantName, by wrapper: SymbolicWrapper, date: Int64) -> KeyCommand.Body? {
        let pairs = wrapper.view.credentialPairs
        if pairs.count >= Self.mostCredentials {
            let rows = pairs[random.draw(below: pairs.count)]
            return .resources(rows.map { .delete($0.id, expectedGeneration: $0.generation) })
        }
        guard wrapper.view.approvers.isEmpty, let dataKey = wrapper.makeVersion(of: tenant) else { return nil }
        let name = "CLVK\(random.next())"
        let end = random.draw(below: 3) == 0 ? date + Int64(2 + random.draw(below: 20)) * Milliseconds.minute : nil
        let accessKey = ResourceID(kind: ResourceHistory.accessKey, tenant: nil, name: name)
        let credential = ResourceID(kind: ResourceHistory.credential, tenant: tenant, name: "ann/\(name)")
        return .resources([
            .put(Resource(accessKey, body: [1] + "\(tenant)/ann".utf8, expiresAt: end), expectedGeneration: 0),
            .put(Resource(credential, body: [1], dataKey: dataKey, expiresAt: end), expectedGeneration: 0),
        ])
    }

    /// I47: a credential has both of its rows, and a revoked one has neither. Expiry may delete them one by one.
    func checkCredentials(among shown: [Resource], in wraps: WrapHistory) {
        for row in shown {
            guard let name = row.id.accessKeyName else { continue }
            checker.require(!wraps.resources.revoked.contains(name), "I47", "the revoked credential \(name) is back")
            guard row.expiresAt == nil else { continue }
            let count = shown.count { $0.generation == row.generation && $0.id.accessKeyName == name }
            checker.require(count == 2, "I47", "the credential \(name) has \(count) of its two rows")
        }
    }
}

extension ResourceID {
    /// What both rows of a credential have in their names; nil for other kinds.
    var accessKeyName: Substring? {
        guard kind == ResourceHistory.credential || kind == ResourceHistory.accessKey else { return nil }
        return name.split(separator: "/").last
    }
}

extension KeyView {
    /// The rows of each credential.
    var credentialPairs: [[Resource]] {
        let rows = image().resources
        return rows.filter { $0.id.kind == ResourceHistory.credential }.map { credential in
            rows.filter { $0.id.accessKeyName == credential.id.accessKeyName }
        }
    }
}
