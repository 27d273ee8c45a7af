import Backup
import Files
import FoundationEssentials
import Glibc
import KeyCrypto
import KeyModel
import KeyReplication
import Logging
import ProgramSupport
import Raft
import RemnantOperations
import Sealing
import ServiceCore
import Storage
import Telemetry
import Topology

/// Makes remnants from the data directory of a disk that has turned up. Opening a store or a sealed file writes to it,
/// so all work is done on a copy in this node's own data directory.
struct DiskSalvage {
    private static let folders = ["store", "secrets", RemnantStore.folderName, DirectoryRemnantStore.folderName]
    /// How long the seals get to answer.
    private static let sealTimeout = Duration.seconds(60)

    private let source: String
    private let settings: NodeSettings
    private let copy: String

    private init(_ source: String, _ settings: NodeSettings) {
        self.source = source
        self.settings = settings
        copy = "\(settings.data)/salvage"
    }

    /// Salvages the disks that the command line names. Throws unless all that they have is in remnants now.
    static func run(for node: Node) async throws {
        // A crash may have left a copy.
        try DiskSalvage("", node.settings).removeCopy()
        for source in node.settings.salvage {
            do {
                try await DiskSalvage(source, node.settings).run(for: node)
            } catch {
                throw NodeFailure("--salvage \(source): \(error)")
            }
        }
    }

    private func run(for node: Node) async throws {
        let keeper = node.controllers.remnants
        let logger = node.logger
        let parts: [SalvagedPart]
        var problems: [String] = []
        do {
            try makeCopy()
            let store = try openStore()
            defer { store.close() }
            guard store.identity.map({ $0.cluster == settings.topology.clusterID }) ?? true else {
                throw NodeFailure("this disk belongs to another federation, which has another name or trust domain")
            }
            let directory = Self.directory(in: store)
            try refuseCopy(directory.cluster?.provenance, in: node.directory.state)
            let keyring = try await openSeals(of: owner(of: store, by: directory))
            defer { keyring.close() }
            parts = try salvage(store, into: keeper, under: keyring, noting: &problems)
        } catch {
            try removeCopy()
            throw error
        }
        try removeCopy()
        for part in parts {
            switch part.result {
            case .success(let (name, isNew)):
                if isNew { try await keeper.recordSalvage(of: name) }
                let text = isNew ? "remnant salvaged" : "remnant was salvaged before"
                logger.notice("\(text)", metadata: [LogKey.placement: "\(name.placement)", "remnant": "\(name.id)"])
            case .failure(let error): problems.append("\(part.subject) was not salvaged (\(error))")
            }
        }
        if parts.isEmpty { logger.warning("the disk to salvage has no rows of any placement") }
        guard !problems.isEmpty else { return }
        throw NodeFailure(
            problems.joined(separator: "; ") + ". The rest is salvaged: keep that disk, and start without the option")
    }

    // MARK: The copy

    private func makeCopy() throws {
        guard TextFile.exists("\(source)/store"), TextFile.exists("\(source)/secrets/\(NodeKeys.fileName)") else {
            throw NodeFailure(
                "this is not the data directory of a node: name the folder that has 'store' and 'secrets'")
        }
        guard Self.identity(of: "\(source)/store") != Self.identity(of: settings.storePath) else {
            throw NodeFailure("this is the node's own data directory: name that of the disk which has turned up")
        }
        // A node has this lock for as long as it runs, and cannot start while the files are copied.
        let store = Glibc.open("\(source)/store", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard store >= 0 else { throw NodeFailure("its store cannot be read: \(String(cString: strerror(errno)))") }
        defer { close(store) }
        guard flock(store, LOCK_SH | LOCK_NB) == 0 || errno != EWOULDBLOCK else {
            throw NodeFailure("a node is running on this directory: stop it first")
        }
        defer { _ = flock(store, LOCK_UN) }
        do {
            try PrivateFile.makeDirectory(copy)
            for folder in Self.folders where TextFile.exists("\(source)/\(folder)") {
                try Self.copyTree(from: "\(source)/\(folder)", to: "\(copy)/\(folder)")
            }
        } catch {
            throw NodeFailure(
                "it cannot be copied to \(copy) (\(error)): check that this user can read it, and the free space here")
        }
    }

    /// Follows links, because a copied link would let the store write to the disk behind it.
    private static func copyTree(from original: String, to target: String, depth: Int = 0) throws {
        guard let resolved = realpath(original, nil), depth < 8 else { throw NodeFailure("\(original) leads nowhere") }
        defer { free(resolved) }
        let path = String(cString: resolved)
        guard let facts = FileFacts(following: path) else { throw NodeFailure("\(original) cannot be read") }
        if facts.isDirectory {
            try PrivateFile.makeDirectory(target)
            for name in try FileManager.default.contentsOfDirectory(atPath: path) where name != "lost+found" {
                try copyTree(from: "\(path)/\(name)", to: "\(target)/\(name)", depth: depth + 1)
            }
        } else if facts.kind == .regular {
            try FileManager.default.copyItem(atPath: path, toPath: target)
            chmod(target, 0o600)
        }
    }

    /// Overwrites the sealed keys first, as a wipe does.
    private func removeCopy() throws {
        guard TextFile.exists(copy) else { return }
        for file in try FileManager.default.subpathsOfDirectory(atPath: copy)
        where file.hasPrefix("secrets/") || EpochStore.fileNames.contains(where: file.hasSuffix) {
            guard FileFacts(path: "\(copy)/\(file)")?.kind == .regular else { continue }
            try SecretFile.erase("\(copy)/\(file)")
        }
        try FileManager.default.removeItem(atPath: copy)
    }

    private static func identity(of path: String) -> [UInt64] {
        FileFacts(following: path).map { [$0.device, $0.inode] } ?? []
    }

    // MARK: Opening

    private func openStore() throws -> RocksDBStore {
        var options = RocksDBStoreOptions()
        // A store that has lost its last writes still has the earlier ones. Damage must show now, as an error.
        options.inspects = true
        options.rowBytesAtOpen = .max
        if let tables = settings.descriptors.tables { options.settings = "max_open_files=\(tables)" }
        return try RocksDBStore(path: "\(copy)/store", options: options)
    }

    private static func directory(in store: any NodeStore) -> DirectoryState {
        let directory = DirectoryReplica()
        if let stored = try? store.groups().first(where: { $0.group == GroupID.directory }),
            let rows = try? store.table(of: stored.group)
        {
            directory.didLoad(rows, at: stored.applied)
        }
        return directory.view.state
    }

    /// A rehearsal has the original's keys and secrets, so a merge would repeat what it has disabled and destroyed.
    private func refuseCopy(_ disk: Provenance?, in own: DirectoryState) throws {
        guard disk.map(Ancestry(own: own.cluster?.trail.root).standing(of:)) == .copy else { return }
        throw NodeFailure(
            "this disk belongs to a copy that was restored with --as-copy, and this node has not joined that copy: "
                + "start without the option")
    }

    /// The name of the disk's node. The topology file lacks a node that was replaced, so the disk is asked first.
    private func owner(of store: RocksDBStore, by directory: DirectoryState) -> String? {
        guard let number = store.identity?.node else { return nil }
        return directory.node(number)?.name ?? settings.topology.nodes.first { $0.number == number }?.name
    }

    /// Opens the disk's own root key with the seals that this node's command line defines.
    private func openSeals(of owner: String?) async throws -> Keyring {
        let own = settings.seals
        var seals = SealSettings(
            data: copy, passphrasePath: own.passphrasePath, sealsPath: own.sealsPath, isProduction: own.isProduction)
        seals.owner = own.owner
        // A key service has bound the root key to that name.
        if let owner { seals.owner.node = owner }
        let keyring = try Keyring(seals)
        try keyring.beginSalvage()
        let end = ContinuousClock.now + Self.sealTimeout
        while !keyring.isOpen, keyring.isProving, .now < end { try await Task.sleep(for: .milliseconds(10)) }
        defer { if !keyring.isOpen { keyring.close() } }
        guard !keyring.isOpen else { return keyring }
        throw NodeFailure(
            "no seal of this node opens its secrets (\(keyring.salvageObstacles)). Define a seal of "
                + "\(owner.map { "node \($0)" } ?? "that disk") under any name in "
                + "\(own.sealsPath ?? "a file for --seals"), such as 'seals: {old: {passphraseFile: /PATH}}', and "
                + "start this node again. The seal need not be added")
    }

    private func salvage(
        _ store: RocksDBStore, into keeper: RemnantKeeper, under keyring: Keyring, noting problems: inout [String]
    ) throws -> [SalvagedPart] {
        let cluster = settings.topology.clusterID
        problems += try salvageDirectory(in: store)
        let epochs = try store.identity.map { identity in
            let epochs = try EpochStore(
                directory: keyring.settings.directory, cluster: cluster, replica: identity.replica.rawValue,
                seal: keyring)
            // A start without the store has set its keys aside.
            let present = epochs.list().map(\.id)
            try epochs.reclaim { !present.contains($0.id) }
            return epochs
        }
        let remnants = try RemnantStore(data: copy, cluster: cluster, seal: keyring)
        return try keeper.salvage(replicasIn: store, under: epochs, remnantsIn: remnants)
    }

    /// Returns what was not salvaged, which holds no other part up.
    private func salvageDirectory(in store: RocksDBStore) throws -> [String] {
        let own = DirectoryRemnantStore(data: settings.data)
        let other = DirectoryRemnantStore(data: copy)
        var problems: [String] = []
        func salvage(_ subject: String, by work: () throws -> Void) {
            do { try work() } catch { problems.append("\(subject) was not salvaged (\(error))") }
        }
        salvage("the replica of the directory") { try own.keep(replicaIn: store) }
        for name in try other.list() {
            salvage("\(DirectoryRemnantStore.folderName)/\(name)") { try own.copy(name, from: other) }
        }
        return problems
    }
}
