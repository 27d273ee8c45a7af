import KeyModel
import KeyReplication
import Testing

@Suite("Merging secrets, and comparing rights")
struct ResourceMergeTests {
    private typealias Group = RestoreFixture
    private static let tenant = Group.name.tenant
    private static let row = ResourceID(secret: "secret/a", of: tenant)

    /// A secret whose versions have these values.
    private static func secret(_ id: UInt64 = 7, of values: [UInt64]) -> Resource {
        var secret = Secret(id: SecretID(high: id, low: id), createdAt: 1)
        secret.versions = values.enumerated().map { place, value in
            SecretVersion(number: UInt64(place + 1), id: SecretID(high: value, low: 0), createdAt: 1)
        }
        var resource = Resource(row, body: secret.body)
        resource.generation = 1
        return resource
    }

    private static func value(_ value: UInt64) -> Resource {
        Resource(
            ResourceID(secretValue: SecretID(high: value, low: 0), of: tenant),
            body: SecretValueRow(path: row.name).body, dataKey: dataKey(1))
    }

    private static func resource(_ kind: String, named name: String = "a", body: [UInt8] = [1]) throws -> Resource {
        let number = try #require(ResourceCatalog.shipped.kind(named: kind)).number
        var resource = Resource(ResourceID(kind: number, tenant: tenant, name: name), body: body)
        resource.generation = 1
        return resource
    }

    private func verdict(on saved: Resource, in group: Group, isMountNew: Bool = false) throws -> ResourceMerge {
        ResourceMerge(
            saved, of: try #require(ResourceCatalog.shipped.kind(saved.id.kind)), now: group.time,
            number: { _, version in KeyVersionNumber(version.rawValue + 1) }, isMountNew: { _ in isMountNew },
            find: group.view.resource)
    }

    private func refusal(adding resource: Resource, to group: Group) throws -> Refusal.Reason? {
        try group.refusal(ofMerge: .resources([.put(resource, expectedGeneration: 0)]))
    }

    private func destroy(_ versions: VersionSet?, in group: Group) throws {
        let change = SecretCommand.Change.destroy(SecretID(high: 7, low: 7), versions)
        try group.accept([.secret(SecretCommand(change, at: Self.row.name, in: "secret", of: Self.tenant, if: []))])
    }

    @Test func `a secret that the placement never had is added, and then its values`() throws {
        let group = try Group.merging()
        #expect(try verdict(on: Self.value(1), in: group) == .unneeded)
        for saved in [Self.secret(of: [1]), Self.value(1)] {
            #expect(try verdict(on: saved, in: group) == .add(saved))
            #expect(try refusal(adding: saved, to: group) == nil)
            #expect(try verdict(on: saved, in: group) == .unneeded)
        }
    }

    @Test(arguments: [VersionSet([1]), nil])
    func `what the placement has destroyed stays destroyed`(versions: VersionSet?) throws {
        let group = try Group.merging(into: [.resource(Self.secret(of: [1]))])
        try destroy(versions, in: group)
        #expect(try verdict(on: Self.secret(of: [1]), in: group) == .unneeded)
        #expect(try verdict(on: Self.value(1), in: group) == .unneeded)
        #expect(try refusal(adding: Self.value(1), to: group) == nil)
        #expect(group.view.resourceCount(of: .secretValue) == 0)
    }

    @Test func `other values of a present secret stay in the source, until the newest one is taken`() throws {
        let group = try Group.merging(into: [.resource(Self.secret(of: [1, 22]))])
        for saved in [Self.secret(of: [1, 2, 3]), Self.secret(8, of: [1, 2, 3])] {
            let newest = try #require(Secret(body: saved.body)?.versions.last)
            #expect(try verdict(on: saved, in: group) == .otherValues(VersionSet([2, 3]), newest: newest))
        }
        let taken = try Group.merging(into: [.resource(Self.secret(of: [1, 22, 23, 3]))])
        #expect(try verdict(on: Self.secret(of: [1, 2, 3]), in: taken) == .unneeded)
    }

    @Test func `the restore of a tenant repeats a lost destruction too`() throws {
        let group = try Group.merging()
        let change = RepeatedChange.destroySecret(
            Self.row, SecretID(high: 7, low: 7), VersionSet([1]), writtenIn: 0...9)
        try group.decide(.redo([LostWrite(at: nil, steps: [RedoStep(change)])]))
        try group.take(
            .beginPartial(PartialRestore(backup: "b", tenant: Self.tenant, key: nil)),
            .addResources([.put(Self.secret(of: [1, 2]), expectedGeneration: 0)], backup: "b"))
        let secret = group.view.resource(Self.row).flatMap { Secret(body: $0.body) }
        #expect(secret?.versions.map(\.isDestroyed) == [true, false] && group.view.ledger.pendingSteps == [])
    }

    @Test func `a lost destruction is repeated in the entry that adds its secret`() throws {
        let group = try Group.merging()
        let change = RepeatedChange.destroySecret(
            Self.row, SecretID(high: 7, low: 7), VersionSet([1]), writtenIn: 0...9)
        try group.decide(.redo([LostWrite(at: nil, steps: [RedoStep(change)])]))
        #expect(try refusal(adding: Self.secret(of: [1, 2]), to: group) == nil)
        #expect(try verdict(on: Self.value(1), in: group) == .unneeded)
        #expect(try verdict(on: Self.value(2), in: group) == .add(Self.value(2)))
    }

    @Test func `the receipt of a source is added only where it is true, and is a warning otherwise`() throws {
        let source = try Group.merging(into: [.resource(Self.secret(of: [1]))])
        try destroy(nil, in: source)
        let receipt = try #require(source.view.image().resources.first)
        let live = try Group.merging(into: [.resource(Self.secret(of: [1]))])
        #expect(try verdict(on: receipt, in: live) == .unneeded && refusal(adding: receipt, to: live) == nil)
        #expect(live.view.resource(Self.row) != nil && live.view.resource(receipt.id) == nil)
        #expect(try warnings(of: [.resource(receipt)], beside: live).count == 1)

        let empty = try Group.merging()
        #expect(try refusal(adding: receipt, to: empty) == nil)
        #expect(try verdict(on: Self.secret(of: [1]), in: empty) == .unneeded)
    }

    @Test func `only mounts, secrets, notes on keys and revocations are ever added`() throws {
        let group = try Group.merging()
        let merged = ResourceKind.shipped.filter(\.isMerged).map(\.name)
        #expect(
            merged.filter { !$0.hasPrefix("kv-") }
                == [
                    "description", "mount", "cluster-records", "object-id", "key-certificate", "revoked-name",
                    "pair-attributes", "issuer-certificate",
                ])
        for kind in ResourceKind.shipped where !kind.isMerged {
            #expect(
                try refusal(adding: Self.resource(kind.name), to: group) == .restoredResourceInvalid, "\(kind.name)")
        }
        for kind in ["alias", "key-policy", "credential", "kmip-binding", "login-method", "partner"] {
            #expect(try verdict(on: Self.resource(kind), in: group) == .list)
        }
    }

    @Test func `a merge neither changes nor deletes a resource`() throws {
        let group = try Group.merging(into: [.resource(Self.secret(of: [1]))])
        for change in [
            ResourceChange.delete(Self.row, expectedGeneration: 1), .put(Self.secret(of: [2]), expectedGeneration: 1),
        ] {
            #expect(try group.refusal(ofMerge: .resources([change])) == .restoredResourceInvalid)
        }
    }

    @Test func `defaults come only with their mount, and a certificate follows its version`() throws {
        let group = try Group.merging()
        let defaults = try Self.resource("kv-config")
        #expect(try verdict(on: defaults, in: group) == .list)
        #expect(try verdict(on: defaults, in: group, isMountNew: true) == .add(defaults))
        let key = KeyID(high: 0, low: 1)
        let moved = try Self.resource("key-certificate", named: "\(key)/3")
        #expect(try verdict(on: Self.resource("key-certificate", named: "\(key)/2"), in: group) == .add(moved))
    }

    private func warnings(of items: [BackupItem], beside group: Group) throws -> [String] {
        var comparison = SourceComparison(of: Group.source)
        var reader = SourceRows()
        // Each item is a chunk of its own.
        for (place, item) in items.enumerated() {
            for row in try reader.take([item], isLast: place + 1 == items.count) {
                switch row {
                case .key(let key, let grants):
                    _ = comparison.take(group.plan(key), grants: grants, beside: group.view, now: group.time)
                case .resource(let resource, _):
                    let kind = try #require(ResourceCatalog.shipped.kind(resource.id.kind))
                    comparison.take(resource, of: kind, beside: group.view)
                case .other(let item): _ = comparison.take(item, beside: group.view)
                }
            }
        }
        return comparison.warnings(beside: group.view, now: group.time).map {
            String($0.warning.split(separator: "there, ")[1])
        }
    }

    @Test func `each row in which the source is stricter is a warning`() throws {
        let own = try Group.key(of: [11, 12, 13])
        var grant = Grant(principal: "spiffe://d/till", actions: [.decrypt], context: [], expiresAt: Grant.noEnd)
        grant.id = "g"
        let rights: [BackupItem] = try [
            .key(own), .grant(own.id, grant), .resource(Self.resource("credential")),
            .resource(Self.resource("kmip-binding")), .resource(Self.resource("login-method")),
            .policy(ReplicaFixture.policy),
        ]
        let group = try Group.merging(into: rights)
        #expect(try warnings(of: rights, beside: group) == [])

        var saved = own
        saved.isEnabled = false
        saved.floor = KeyVersionNumber(2)
        saved.versions[0].state = .suspended
        saved.versions[2].state = .deactivated
        let approvers = ApproverSet(members: [Approver(principal: "spiffe://d/ann", publicKey: [1])], required: 1)
        let stricter: [BackupItem] = try [
            .key(saved), .resource(Self.resource("login-method", body: [2])), .approvers(approvers),
        ]
        #expect(
            try warnings(of: stricter, beside: group) == [
                "key eu/acme/orders is disabled", "key eu/acme/orders allows no version below 2",
                "version 1 of key eu/acme/orders is disabled", "version 3 of key eu/acme/orders is deactivated",
                "key eu/acme/orders lacks grant g", "changes need other approvals", "policy p is missing",
                "credential acme/a is missing or has other terms", "login-method acme/a is missing or has other terms",
                "kmip-binding acme/a is missing or has other terms",
            ])
    }

    @Test func `rows are compared unless the source's log reaches back to the trail`() throws {
        let trail = Group.foreignTrail
        let later = TrailPlace(mark: Group.foreignMark, number: 1, index: 21)
        #expect(
            [trail.end, later, nil].map { SourceComparison.isNeeded(logStart: $0, trail: trail) } == [
                false, true, true,
            ])
    }
}
