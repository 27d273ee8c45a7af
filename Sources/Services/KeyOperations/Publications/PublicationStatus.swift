package import KeyModel
import KeyReplication

/// A publication as its owner's operators see it.
package struct PublicationStatus: Sendable {
    package let key: Key
    package let publication: Publication
    /// The word that lists show.
    package let state: String
    /// In milliseconds since 1970; zero if no holder remembers one.
    package let lastPull: Int64

    init(_ publication: Publication, of key: Key, in view: KeyView, lastPull: Int64 = 0) {
        self.key = key
        self.publication = publication
        self.lastPull = lastPull
        let present = view.partner(named: publication.partner)?.site
        state = publication.stateText(site: present, rule: view.placement?.placement)
    }

    package var delivered: [KeyVersionNumber] { versions { _, _ in true } }
    package var confirmed: [KeyVersionNumber] {
        versions { $0.confirmedAt != nil && $1.state != .destroyed }
    }
    package var declaredWipes: [KeyVersionNumber] {
        versions { line, _ in line.wipe.isComplete && line.attestedBy.isEmpty }
    }
    package var attestedWipes: [KeyVersionNumber] { versions { line, _ in !line.attestedBy.isEmpty } }

    /// The versions that the partner should have wiped, and whose wipe is neither declared nor attested.
    package var openWipes: [KeyVersionNumber] {
        versions { !$0.wipe.isComplete && ($1.state == .destroyed || publication.state == .revoked) }
    }

    /// The pending version, if it waits for this partner.
    package var awaited: KeyVersionNumber? {
        key.awaitedPartners.contains(publication.partner) ? key.pendingVersion?.number : nil
    }

    /// Whether the publication is revoked, and the key still protects with a version that the partner was given.
    package var needsRotation: Bool {
        publication.state == .revoked && key.protectsWithRevokedVersion
            && key.primaryVersion?.delivery(to: publication.partner) != nil
    }

    /// The delivered versions that pass the test.
    private func versions(where passes: (Delivery, KeyVersion) -> Bool) -> [KeyVersionNumber] {
        key.versions.filter { version in
            version.delivery(to: publication.partner).map { passes($0, version) } ?? false
        }.map(\.number)
    }
}
