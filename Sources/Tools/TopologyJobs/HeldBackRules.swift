import Administration
import ClientAPI
import NIOCore

/// The placements that keep a stricter rule than the directory has for them, until their approvers agree.
struct HeldBackRules {
    private(set) var placements: [String] = []
    /// A sentence for each placement that has not answered. That stops nothing: a topology may be what mends it.
    private(set) var notChecked: [String] = []

    /// Asks the placements, and warns of each that holds its rule back.
    ///
    /// - Parameter isPatient: whether a placement has the command's whole timeout, instead of 2 s.
    init(among names: [String], by client: FailoverClient, isPatient: Bool) async {
        typealias Answer = (name: String, result: Result<Claviger_V1_ApprovalsResponse, ClientError>)
        let answers = await withTaskGroup(of: Answer.self) { group in
            for name in names {
                group.addTask {
                    let result = await Self.ask(name, by: client, timeout: isPatient ? nil : .seconds(2))
                    return (name, result)
                }
            }
            return await group.reduce(into: [Answer]()) { $0.append($1) }
        }
        for (name, result) in answers.sorted(by: { $0.name < $1.name }) {
            switch result {
            case .success(let answer):
                answer.warn(about: name)
                if answer.ruleHeldBack { placements.append(name) }
            case .failure(let error):
                notChecked.append("placements.\(name): it is not known whether its rule waits for approvers: \(error)")
            }
        }
    }

    /// A sentence for each placement that holds its rule back.
    var notInForce: [String] {
        placements.map { "placements.\($0): a looser maxStaleness or servePlaintextAt waits for its approvers" }
    }

    private static func ask(_ placement: String, by client: FailoverClient, timeout: TimeAmount?) async
        -> Result<Claviger_V1_ApprovalsResponse, ClientError>
    {
        do {
            return .success(try await client.listApprovals(placement: placement, timeout: timeout))
        } catch {
            // A release without approvals holds nothing back.
            return error.code == .unsupported ? .success(.init()) : .failure(error)
        }
    }
}
