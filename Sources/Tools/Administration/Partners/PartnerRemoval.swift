package import ClientAPI

/// Finds the keys and copies that the removal of a partner leaves in an unfinished state.
package enum PartnerRemoval {
    /// What the removal leaves unfinished, as far as the caller may list it. A removal never waits for that.
    package static func warnings(about name: String, in placement: String, by client: FailoverClient) async -> [String]
    {
        let publications = await PartialNotice.lookUp("publications", of: placement) {
            try await client.publications(in: placement)
        }
        let subscriptions = await PartialNotice.lookUp("subscriptions", of: placement) {
            try await client.subscriptions(in: placement)
        }
        return warnings(about: name, in: placement, publications: publications, subscriptions: subscriptions)
    }

    /// As above, from the lists of the placement after the removal.
    package static func warnings(
        about name: String, in placement: String, publications: [Claviger_V1_Publication],
        subscriptions: [Claviger_V1_Subscription]
    ) -> [String] {
        let unwiped = publications.count {
            $0.partner == name && $0.delivered.count > $0.declaredWipes.count + $0.attestedWipes.count
        }
        let copies = subscriptions.count { $0.partner == name && !$0.versions.isEmpty }
        var warnings: [String] = []
        if unwiped > 0 {
            warnings.append(
                "\(name) may still have \(unwiped.counted("key")), and now learns of no disabling or revocation "
                    + "before its lease ends: see `claviger publication list \(placement)`")
        }
        let suspended = publications.count { $0.partner == name && $0.state == "partner removed" }
        if suspended > 0 {
            warnings.append(
                "if you add \(name) again, it can pull \(suspended.counted("key")) without a new approval: end "
                    + "each publication with `claviger publication revoke`")
        }
        if copies > 0 {
            warnings.append(
                "the copies of \(copies.counted("key")) from \(name) stop with their lease, and are wiped seven "
                    + "days later, unless you add it again: see `claviger subscription list \(placement)`")
        }
        return warnings
    }
}
