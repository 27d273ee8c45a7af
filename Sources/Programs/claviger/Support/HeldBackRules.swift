import Administration
import ClientAPI
import NIOCore
import ProgramSupport

/// The placements that keep a stricter rule than the directory has for them, until their approvers agree.
struct HeldBackRules {
    private(set) var placements: [String] = []
    /// The placements that have not answered this operator. That is no reason to stop: a topology may be what mends them.
    private(set) var unchecked: [String] = []

    /// Asks the placements, and warns of each that holds its rule back or does not tell.
    init(among names: [String], by client: FailoverClient) async {
        typealias Answer = (name: String, result: Result<Claviger_V1_ApprovalsResponse, ClientError>)
        let answers = await withTaskGroup(of: Answer.self) { group in
            for name in names {
                group.addTask {
                    let result = await Self.ask(name, by: client)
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
                Console.complain("warning: it is not known whether placement \(name) has adopted its rule: \(error)")
                unchecked.append(name)
            }
        }
    }

    /// A sentence for each placement that holds its rule back.
    var notInForce: [String] {
        placements.map { "placements.\($0): a looser maxStaleness or servePlaintextAt waits for its approvers" }
    }

    private static func ask(_ placement: String, by client: FailoverClient) async
        -> Result<Claviger_V1_ApprovalsResponse, ClientError>
    {
        do {
            return .success(try await client.listApprovals(placement: placement, timeout: .seconds(2)))
        } catch {
            // A release without approvals holds nothing back.
            return error.code == .unsupported ? .success(.init()) : .failure(error)
        }
    }
}
