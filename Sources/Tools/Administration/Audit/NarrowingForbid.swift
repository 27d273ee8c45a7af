package import ClientAPI
package import KeyModel
import NIOCore
import PolicyText
package import Verification

/// A stored `forbid` that hides a part of a placement's audit records. Nodes of 0.2 ignore it, and exporters of 0.2 do
/// not notice when later nodes heed it.
///
/// The client finds these in the policies, since nodes of older releases report none, and a node that has restarted has
/// not met its exporters yet.
package struct NarrowingForbid: Equatable, Sendable {
    /// As `POLICY/ID`.
    package let statement: String
    package let principals: [String]

    /// The statements that hide some tenants or keys, but not the placement as a whole.
    package static func all(in policies: [Policy], of placement: PlacementName) -> [NarrowingForbid] {
        policies.flatMap { policy in
            policy.statements.compactMap { statement in
                let alone = CompiledPolicies([Policy(name: policy.name, statements: [statement])])
                // A pattern stands for the callers that it matches, since it matches its own text.
                let principals = statement.principals.map(\.text).filter {
                    let visibility = Visibility(of: placement, to: $0, for: .readAudit, by: alone, isOperator: true)
                    return visibility.shows(AccessTarget(placement: placement)) && !visibility.isComplete
                }
                let name = "\(policy.name)/\(statement.id)"
                return principals.isEmpty ? nil : NarrowingForbid(statement: name, principals: principals)
            }
        }
    }

    func warning(about placement: String) -> Diagnosis.Finding {
        Diagnosis.Finding(
            .warning, .export, placement,
            "the statement \(statement) hides some audit records from \(principals.joined(separator: ", ")); an "
                + "exporter of 0.2 with such an identity skips them without a word at nodes of 0.3, and at every node "
                + "from feature level \(FeatureLevel.partialAnswers)",
            advice: "if an exporter has such an identity, take it out of the statement; if its export should be "
                + "partial, upgrade it to 0.4",
            placement: placement)
    }
}

extension NarrowingForbid {
    /// What to know before an upgrade from 0.2 is completed. Afterwards the nodes name the exporters that they meet.
    ///
    /// What cannot be read is a finding too, since the upgrade may have happened by now.
    package static func findings(atFeatureLevel level: UInt32, by client: FailoverClient) async -> [Diagnosis.Finding] {
        guard level < FeatureLevel.partialAnswers else { return [] }
        let placements: [String]
        do {
            placements = try await client.describeFederation().placements.map(\.name)
        } catch {
            return [unchecked("", because: error)]
        }
        return await withTaskGroup(of: [Diagnosis.Finding].self) { tasks in
            for placement in placements {
                tasks.addTask { await findings(in: placement, by: client) }
            }
            var byPlacement: [[Diagnosis.Finding]] = []
            for await found in tasks where !found.isEmpty { byPlacement.append(found) }
            return byPlacement.sorted { $0[0].subject < $1[0].subject }.flatMap { $0 }
        }
    }

    private static func findings(in placement: String, by client: FailoverClient) async -> [Diagnosis.Finding] {
        do {
            let stored = try await client.listPolicies(placement: placement, timeout: .seconds(3))
            let policies = try stored.map { try PolicyDocument.parseShown($0.document, name: $0.name) }
            return all(in: policies, of: try PlacementName(placement)).map { $0.warning(about: placement) }
        } catch {
            return [unchecked(placement, because: error)]
        }
    }

    private static func unchecked(_ placement: String, because error: any Error) -> Diagnosis.Finding {
        Diagnosis.Finding(
            .note, .export, placement.isEmpty ? "federation" : placement,
            "not checked for statements that hide audit records: \(error)",
            advice: "run 'claviger doctor' as an operator while the placements serve", placement: placement)
    }
}
