import ClientAPI
import FederationHarness
import LocalDeployment
import TestSupport

/// Looks for what is left of destroyed keys at their owner and at the partner.
struct DestructionSearch: Sendable {
    private struct Side {
        let system: FederationUnderTest
        let placement: String
        let tenant: String
        let name: @Sendable (PublishedKey) -> String

        func earlierData(of node: String) -> String { "\(system.folder)/earlier-\(node)" }
    }

    private let owner: Side
    private let subscriber: Side

    init(_ link: PartnerLink) {
        owner = Side(system: link.owner, placement: link.placement, tenant: PartnerLink.tenant) { $0.name }
        subscriber = Side(
            system: link.subscriber, placement: link.placementOfCopies, tenant: PartnerLink.tenantOfCopies
        ) { $0.copy }
    }

    /// Keeps the data of all nodes while they have the keys, as a backup of their disks would.
    func copyDisks() async throws {
        for side in [owner, subscriber] {
            for node in side.system.nodes {
                let data = side.system.federation.layout.node(node).dataPath
                try await retrying("the data of \(node) cannot be copied", for: .seconds(5)) {
                    try await blocking { try PlacementMaterial.copy(data, to: side.earlierData(of: node)) }
                }
            }
        }
    }

    /// Waits for the receipts of both sides. Returns what is wrong with them.
    func openReceipts(of keys: [PublishedKey]) async -> [String] {
        var problems: [String] = []
        let deadline = ContinuousClock.now + .seconds(45)
        for key in keys {
            do {
                try await retrying("the receipts of \(key.name)", for: deadline - .now) { try await checkReceipts(key) }
            } catch {
                problems.append("\(error)")
            }
        }
        return problems
    }

    private func checkReceipts(_ key: PublishedKey) async throws {
        let own = try await completeReceipt(of: key, at: owner)
        let theirs = try await completeReceipt(of: key, at: subscriber)
        guard own.partners.count == 1, own.partners[0].attestedBy.isEmpty else {
            throw TestFailure(key.name, "its receipt lacks the partner's own line")
        }
        let isEarlier =
            own.goneFromStoresSince < theirs.goneFromStoresSince || own.goneFromBackupsFrom < theirs.goneFromBackupsFrom
        guard !isEarlier else { throw TestFailure(key.name, "its receipt has an earlier date than the partner's") }
    }

    private func completeReceipt(of key: PublishedKey, at side: Side) async throws -> Claviger_V1_Receipt {
        let receipt = try await side.system.commander.receipt(for: side.name(key), version: 1)
        let confirmed = Set(receipt.holders.filter { $0.confirmed > 0 }.map(\.node))
        let hasDates = receipt.unusableSince > 0 && receipt.goneFromStoresSince > 0 && receipt.goneFromBackupsFrom > 0
        guard hasDates, confirmed.isSuperset(of: side.system.nodes(of: side.placement)) else {
            throw TestFailure(side.name(key), "its receipt is not complete; confirmed by \(confirmed.sorted())")
        }
        return receipt
    }

    /// One line for each destroyed key to which an epoch key on a present disk leads.
    func remains(of destroyed: [PublishedKey], besides kept: PublishedKey) async throws -> [String] {
        var leaks: [String] = []
        for side in [owner, subscriber] {
            // A running node may remove a file during the search.
            leaks += try await retrying("the disks of \(side.placement) cannot be searched", for: .seconds(20)) {
                try await blocking { try Self.remains(of: destroyed, besides: kept, at: side) }
            }
        }
        return leaks
    }

    /// Wraps are also taken from the earlier copies. Their epoch keys serve as a control: with them, all keys open.
    private static func remains(of destroyed: [PublishedKey], besides kept: PublishedKey, at side: Side) throws
        -> [String]
    {
        let layout = side.system.federation.layout
        let nodes = side.system.nodes
        var present = try WrapScan(wrapsUnder: [layout.root] + nodes.map(side.earlierData))
        var earlier = present
        for node in nodes {
            let files = layout.node(node)
            try present.addEpochKeys(under: files.path, passphrasePath: files.passphrasePath)
            try earlier.addEpochKeys(under: side.earlierData(of: node), passphrasePath: files.passphrasePath)
        }
        let files = { (key: PublishedKey, scan: WrapScan) in
            scan.files(with: try scan.opening(version: 1, of: key.id, placement: side.placement, tenant: side.tenant))
        }
        guard try !files(kept, present).isEmpty, try destroyed.allSatisfy({ try !files($0, earlier).isEmpty }) else {
            throw TestFailure("the search for destroyed keys", "misses keys that \(side.placement) has or had")
        }
        return try destroyed.compactMap { key in
            try files(key, present).min().map { "\(side.name(key)) is destroyed, and still opens from \($0)" }
        }
    }
}
