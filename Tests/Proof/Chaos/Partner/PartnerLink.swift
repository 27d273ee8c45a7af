import ClientAPI
import FederationHarness
import Files
import Identity
import LocalDeployment
import NIOCore
import TestSupport
import Topology

/// A key of the owner, and the name of its copy at the partner.
struct PublishedKey: Sendable {
    let name: String
    let copy: String
    let id: [UInt8]
}

/// Connects two federations, by the commands that their operators and one approver type.
struct PartnerLink: Sendable {
    /// The tenant of the published keys at the owner.
    static let tenant = "published"
    /// The tenant of their copies. It differs, so that no ciphertext opens only because the names agree.
    static let tenantOfCopies = "subscribed"

    let owner: FederationUnderTest
    let subscriber: FederationUnderTest
    let partnership: Partnership

    var placement: String { partnership.published }
    var placementOfCopies: String { subscriber.topology.placements[0].name }
    private var approverKey: String { "\(owner.folder)/approver.key" }

    /// Makes the federations partners of each other, gives each operator the rights, and names the approver.
    func connect() async throws {
        try await introduce(subscriber, placement: placementOfCopies, as: "subscriber", to: owner, in: placement)
        try await introduce(owner, placement: placement, as: "owner", to: subscriber, in: placementOfCopies)
        try await allow("use, manage, read, destroy, publishKey", on: Self.tenant, in: placement, at: owner)
        try await allow(
            "use, manage, read, subscribeKey", on: Self.tenantOfCopies, in: placementOfCopies, at: subscriber)
        try await owner.claviger(["approval", "keygen", approverKey])
        let approver = "spiffe://\(owner.trustDomain)/operator/approver=\(approverKey).pub"
        try await owner.operate(["approval", "configure", placement, "--required", "1", "--approver", approver])
    }

    /// Makes a key, publishes it, and subscribes to it. The copy may not have arrived yet.
    func publish(_ name: String) async throws -> PublishedKey {
        let created = try await owner.commander.createKey(
            "\(placement)/\(Self.tenant)/\(name)", exportable: true, timeout: .seconds(10)
        ).key
        let copy = "\(placementOfCopies)/\(Self.tenantOfCopies)/\(name)"
        let lease = "\(partnership.lease.components.seconds)s"
        try await approved(
            ["publication", "create", created.name, "--partner", "subscriber", "--action", "decrypt", "--lease", lease])
        try await subscriber.operate(["subscription", "create", copy, "--partner", "owner", "--from", created.name])
        return PublishedKey(name: created.name, copy: copy, id: Array(created.id))
    }

    /// Runs a command at the owner that must ask for approval, approves it, and runs it again.
    func approved(_ arguments: [String]) async throws {
        let refusal = try await owner.runCommand(arguments + owner.federationOptions)
        let request = refusal.text.firstMatch(of: /approval approve \S+ ([0-9a-f]+)/)?.1
        guard refusal.code != 0, let request else {
            throw TestFailure("claviger \(arguments.joined(separator: " "))", "asked for no approval: \(refusal)")
        }
        try await owner.operate(["approval", "approve", placement, String(request), "--key", approverKey, "--yes"])
        try await owner.operate(arguments)
    }

    private func introduce(
        _ guest: FederationUnderTest, placement: String, as name: String, to host: FederationUnderTest,
        in hostPlacement: String
    ) async throws {
        let file = "\(host.folder)/\(name).partner"
        let output = try await guest.claviger(["partner", "describe", placement] + guest.federationOptions)
        // The last line is the fingerprint, which the command writes to standard error.
        try PrivateFile.write(output.split(separator: "\n").dropLast().joined(separator: "\n"), to: file)
        let jurisdictions = guest.topology.placement(named: placement)?.jurisdictions ?? []
        try await host.operate(
            ["partner", "add", hostPlacement, name, file] + jurisdictions.flatMap { ["--operated-under", $0] })
    }

    private func allow(
        _ actions: String, on tenant: String, in placement: String, at side: FederationUnderTest
    ) async throws {
        let document = """
            statements:
              - id: operators
                effect: allow
                principals: ["spiffe://\(side.trustDomain)/operator/*"]
                actions: [\(actions)]
                keys: {tenant: \(tenant)}
            """
        _ = try await side.commander.putPolicy(
            placement: placement, name: tenant, document: document, timeout: .seconds(10))
    }
}

extension FederationUnderTest {
    fileprivate func operate(_ arguments: [String]) async throws { try await claviger(arguments + federationOptions) }
}
