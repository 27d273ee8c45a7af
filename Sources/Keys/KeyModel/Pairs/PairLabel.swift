/// The text by which PKCS #11 programs find a key of a tenant. Labels are compared as bytes.
package struct PairLabel: Hashable, Sendable {
    package let tenant: TenantName
    package let bytes: [UInt8]

    package init(_ bytes: [UInt8], of tenant: TenantName) {
        self.tenant = tenant
        self.bytes = bytes
    }

    /// The label that a row of attributes claims for its key. Nil for every other resource.
    package init?(claimedBy resource: Resource) {
        guard resource.id.kind == .pairAttributes, let tenant = resource.id.tenant,
            let label = PairAttributes(body: resource.body)?.label, !label.isEmpty
        else { return nil }
        self.init(label, of: tenant)
    }

    /// The name that is written as this label is. Nil if no key can have such a name.
    package func keyName(in placement: PlacementName) -> KeyName? {
        try? KeyName(placement: placement, tenant: tenant, validating: text)
    }

    fileprivate var text: String { String(decoding: bytes, as: UTF8.self) }
}

/// The rows that tell which key has a label: a part of `KeyTable`.
package protocol LabelRows: RedoRows {
    /// The rows of attributes that claim the label, in the order of their ids.
    mutating func claims(on label: PairLabel) -> [Resource]
}

/// A key claims the label in its attributes, or else its name. Apply refuses a claim on the label of another key.
///
/// Claims can still meet: a destruction is cancelled after its label was taken again, or a key is created or restored
/// under a name that is a label. The key that was given the label last then has it, and the other has `LABEL~ID`.
extension LabelRows {
    /// The one key that the label can stand for; nil if the label is free.
    package mutating func key(labelled label: PairLabel, in placement: PlacementName) -> Key? {
        if let id = KeyName.splitDeleted(label.text)?.id, let marked = key(id), marked.tenant == label.tenant {
            return marked
        }
        if let claimant = latestClaimant(of: label) { return claimant }
        guard let name = label.keyName(in: placement), let named = key(named: name), named.holdsLabel,
            attributes(of: named).label.isEmpty
        else { return nil }
        return named
    }

    /// The label that the key has now.
    package mutating func label(of own: Key) -> [UInt8] {
        let stored = attributes(of: own).label
        let claimed = stored.isEmpty ? Array(own.name.key.utf8) : stored
        let holder = key(labelled: PairLabel(claimed, of: own.tenant), in: own.placement)
        return holder == nil || holder?.id == own.id ? claimed : claimed + "~\(own.id)".utf8
    }

    /// The stored attributes, or those of a key that has none.
    package mutating func attributes(of key: Key) -> PairAttributes {
        resource(PairAttributes.id(of: key)).flatMap { PairAttributes(body: $0.body) } ?? PairAttributes()
    }

    /// The latest claim was accepted while the others did not count.
    mutating func latestClaimant(of label: PairLabel) -> Key? {
        var latest: (generation: UInt64, key: Key)?
        for claim in claims(on: label) where claim.generation >= latest?.generation ?? 0 {
            guard let id = claim.id.attachment?.key, let claimant = key(id), claimant.holdsLabel else { continue }
            latest = (claim.generation, claimant)
        }
        return latest?.key
    }
}

extension Key {
    /// A key gives its label up once all its versions are destroyed, or are scheduled for that.
    fileprivate var holdsLabel: Bool { !versions.allSatisfy(\.state.isEnding) }
}
