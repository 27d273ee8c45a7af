import FoundationEssentials
import TestSupport
package import Topology

/// Backs a placement up and brings it back, by the commands that an operator and three custodians type.
package struct BackupOperator: Sendable {
    /// What `backup create` says.
    package struct Backup: Decodable, Sendable {
        package let backup: String
        /// The last entry of the placement's log that it has.
        package let index: UInt64
        package let keys: Int
        package let chunks: Int
        package let chunksWritten: Int
        package let bytesWritten: Int
    }

    /// What `restore` and `drill restore` say.
    package struct Restored: Decodable, Sendable {
        package let backup: String
        package let keys: Int
    }

    private static let custodians = ["ann", "bob", "cleo"]
    private static let required = 2

    private let placement: String
    private let topology: FederationTopology
    private let folder: String
    private let claviger: @Sendable ([String]) async throws -> String

    /// - Parameters:
    ///   - folder: exists, and gets backups, shares and the custodians' keys.
    ///   - claviger: runs the program about the federation; returns its output, and throws unless it ends with 0.
    package init(
        _ placement: String, of topology: FederationTopology, folder: String,
        claviger: @escaping @Sendable ([String]) async throws -> String
    ) {
        (self.placement, self.topology, self.folder, self.claviger) = (placement, topology, folder, claviger)
    }

    private var vault: String { "\(folder)/vault-\(placement)" }
    private var backups: String { "\(vault)/backups" }
    private var shares: String { "\(vault)/shares" }
    private func key(of custodian: String) -> String { "\(folder)/\(custodian)-\(placement).key" }

    /// Names the custodians, and signs for the place of backups.
    package func prepare() async throws {
        _ = try await claviger(["cluster", "upgrade"])
        var command = ["backup", "custodians", placement, "--required", "\(Self.required)"]
        for name in Self.custodians {
            _ = try await claviger(["custodian", "keygen", key(of: name)])
            command += ["--custodian", "spiffe://\(topology.trustDomain)/custodian/\(name)=\(key(of: name)).pub"]
        }
        try await insist(command)
        let jurisdiction = topology.placements.first { $0.name == placement }?.jurisdictions.first ?? ""
        try await insist(["backup", "destination", placement, vault, "--jurisdiction", jurisdiction])
    }

    /// Makes a backup, which writes only what the ones before lack.
    package func backUp() async throws -> Backup {
        try await answer(to: ["backup", "create", placement, "--to", backups, "--shares", shares])
    }

    /// Rehearses the restore of the newest backup.
    package func drill() async throws -> Restored {
        try await answer(to: ["drill", "restore", placement, "--from", backups])
    }

    /// Lets nodes that are gone for good come back with empty disks, whether the directory kept its majority or not.
    package func readmit(_ lost: [String]) async throws {
        let voters = topology.directoryVoters
        if 2 * voters.count(where: lost.contains) >= voters.count {
            try await insist(["placement", "recover", "--directory", "--yes"])
        } else {
            for node in lost { try await insist(["node", "rejoin", node]) }
        }
    }

    /// Goes on from the holders that are left.
    package func recover() async throws { try await insist(["placement", "recover", placement, "--yes"]) }

    /// Has just enough custodians seal their shares to a node. Returns the files.
    package func release(to node: String) async throws -> [String] {
        var files: [String] = []
        for name in Self.custodians.suffix(Self.required) {
            let file = "\(folder)/\(name)-\(UInt32.random(in: .min ... .max)).share"
            let options = ["--shares", shares, "--key", key(of: name), "--node", node, "--out", file]
            try await insist(["custodian", "release", placement] + options)
            files.append(file)
        }
        return files
    }

    /// Restores the newest backup into the empty placement.
    package func restore(at node: String, shares: [String]) async throws -> Restored {
        // It is refused until every holder has registered, and may be repeated.
        try await retrying("no restore") { try await restoreOnce(at: node, shares: shares) }
    }

    /// Types the command of `restore` one time, and throws if it fails.
    package func restoreOnce(at node: String, shares: [String]) async throws -> Restored {
        try await answer(to: restoreCommand(at: node, shares: shares) + ["--yes"])
    }

    /// Returns when a rehearsal finds nothing in the way of the restore.
    package func awaitRestorable(at node: String, shares: [String]) async throws {
        try await retrying("no rehearsal") {
            _ = try await claviger(restoreCommand(at: node, shares: shares) + ["--dry-run"])
        }
    }

    private func restoreCommand(at node: String, shares: [String]) -> [String] {
        // The backup's topology would go into the working directory otherwise.
        let topologyFile = "\(folder)/restored-topology-\(UInt32.random(in: .min ... .max)).yaml"
        return ["restore", placement, "--from", backups, "--node", node, "--topology-out", topologyFile]
            + shares.flatMap { ["--share", $0] }
    }

    /// Nodes need seconds to notice who is gone and who is back, and refuse until then.
    private func insist(_ arguments: [String]) async throws {
        try await retrying("refused for a minute") {
            do { _ = try await claviger(arguments) } catch {
                try await Task.sleep(for: .milliseconds(400))
                throw error
            }
        }
    }

    private func answer<Value: Decodable>(to arguments: [String]) async throws -> Value {
        let text = try await claviger(arguments + ["--output", "json"])
        // What the program says on standard error comes first.
        let json = text.split(separator: "\n").drop { $0 != "{" }.joined(separator: "\n")
        do {
            return try JSONDecoder().decode(Value.self, from: Data(json.utf8))
        } catch {
            throw TestFailure("claviger \(arguments[0])", "\(error): \(text)")
        }
    }
}
