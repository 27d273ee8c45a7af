package import Administration
package import ClientAPI
import Files
import HistoryMessages
package import KeyModel
import ProgramSupport

/// What a restore does with the revocations, policies and topology that a backup has of its federation.
package struct FederationPart: Encodable, Sendable {
    /// The subjects that the restore adds to the list.
    let revocations: [String]
    /// The names of the backup's policies.
    let policies: [String]
    let installsPolicies: Bool
    @Nullable package var topologyFile: String? = nil
    private let message: Claviger_V1_RestoredFederation

    /// Whether the backup's federation was set up apart from this one. False from nodes before 0.4.
    package var isOfOtherFederation: Bool { message.isOfOtherFederation }
    /// Whether this federation is a copy after the restore.
    package var isCopy: Bool { message.isCopy }

    private enum CodingKeys: CodingKey { case revocations, policies, installsPolicies, topologyFile }

    /// What is said of a backup that has no such part.
    package static let absence =
        "this backup contains neither the revoked certificates nor the federation's policies. If the federation was "
        + "created again, revoke the certificates and put the policies again, and use --hold to keep clients away "
        + "until then. The backup also cannot fence the former disks: never start a node with one of them"

    /// What is said before a restore into a copy.
    package static let effectOfCopy =
        "this federation is a copy for good: it fences no disk of the original and wipes none of its shares, and no "
        + "other federation chooses, merges or prunes its backups"

    package init(_ message: Claviger_V1_RestoredFederation) {
        self.message = message
        revocations = message.revocations
        policies = message.policies.map(\.name)
        installsPolicies = message.installsPolicies
    }

    /// The writes of the directory that the backup has.
    package var trail: Trail { Trail(message.trail) }
    /// The date of the backup, in milliseconds since 1970.
    var time: Int64 { message.time }

    package var text: String {
        var lines = ["\(revocations.count) certificate revocations are added, and none is removed"]
        lines += revocations.map { "  \($0)" }
        guard installsPolicies else {
            let kept = "the federation keeps its current policies; the backup has \(policies.joined(separator: ", "))"
            return (lines + (policies.isEmpty ? [] : [kept])).joined(separator: "\n")
        }
        lines.append("these policies of the federation are installed:")
        for policy in message.policies { lines += policy.statements.map { "  \(policy.name)/\($0)" } }
        return lines.joined(separator: "\n")
    }

    /// Overwrites nothing. A file that the operator has not named is no reason to stop a restore.
    package mutating func writeTopology(to named: String?, ofBackup id: String) throws {
        let path = named ?? "topology-\(id).yaml"
        do {
            let present = try? TextFile.read(path, limit: message.topology.utf8.count)
            if present != message.topology { try PrivateFile.write(message.topology, to: path, mode: 0o644) }
            topologyFile = path
        } catch {
            guard named == nil else { throw error }
            Console.complain(
                "warning: the backup's topology could not be written (\(error)); specify a file with --topology-out")
        }
    }
}
