import Audit
package import Backup
import Cluster
package import KeyCrypto
import KeyModel
import KeyReplication
import Raft
import ServiceCore
package import Storage

/// What has become of a replica or a remnant on a disk that turned up.
package struct SalvagedPart: Sendable {
    /// What it was on that disk, for a sentence.
    package let subject: String
    /// The remnant that has its rows now. It is not new if an earlier start has written it.
    package let result: Result<(name: RemnantName, isNew: Bool), any Error>
}

extension RemnantKeeper {
    /// Makes remnants of the replicas and the remnants of another disk. One that fails holds no other one up. It
    /// blocks, and is for the start of a node, before `run`.
    package func salvage(replicasIn store: any NodeStore, under epochs: EpochStore?, remnantsIn other: RemnantStore)
        throws -> [SalvagedPart]
    {
        var parts = try other.list().map { name in
            SalvagedPart(subject: "remnant \(name)", result: Result { try files.copy(name, from: other) })
        }
        guard let epochs else { return parts }
        for stored in try store.groups() where stored.group != GroupID.directory {
            let placement = try PlacementName(String(decoding: stored.label, as: UTF8.self))
            let subject = "the replica of placement \(placement)"
            do {
                let state = try ReplicaState(of: stored.group, in: store)
                guard let written = try files.write(state, of: placement, group: stored.group, epochs: epochs) else {
                    continue
                }
                parts.append(SalvagedPart(subject: subject, result: .success(written)))
            } catch {
                parts.append(SalvagedPart(subject: subject, result: .failure(error)))
            }
        }
        return parts
    }

    /// Writes the audit record of a remnant that `salvage` has made.
    package func recordSalvage(of name: RemnantName) async throws {
        try await record(.remnantWritten(id: name.id), in: PlacementName(name.placement))
    }
}
