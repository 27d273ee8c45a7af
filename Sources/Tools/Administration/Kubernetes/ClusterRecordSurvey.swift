package import ClientAPI
import YAMLGuard

/// The records of clusters in the placements of a federation, as far as the caller may see them. The requests name no
/// cluster and no key, so they tell a placement nothing about another one.
package struct ClusterRecordSurvey {
    package typealias Answer = Result<Claviger_V1_ListClusterRecordsResponse, ClientError>

    /// By placement.
    package private(set) var answers: [String: Answer] = [:]

    /// Asks all placements, or only one. Throws if none answers.
    package init(by client: FailoverClient, only: String? = nil) async throws {
        var placements = only.map { [$0] } ?? []
        if only == nil { placements = try await client.describeFederation().placements.map(\.name) }
        await withTaskGroup(of: (String, Answer).self) { group in
            for placement in placements {
                group.addTask {
                    let answer = await Self.ask(placement, by: client)
                    return (placement, answer)
                }
            }
            for await (placement, answer) in group { answers[placement] = answer }
        }
        let errors = failures.map(\.error)
        let worst = errors.first { $0.code != .permissionDenied } ?? errors.first
        if let worst, errors.count == answers.count { throw worst }
        noteHiddenRecords()
    }

    /// By cluster and key.
    package func records(of cluster: String?) -> [Claviger_V1_ClusterRecord] {
        let all = answers.values.flatMap { (try? $0.get().records) ?? [] }
        return all.filter { $0.cluster == cluster ?? $0.cluster }.sorted { ($0.cluster, $0.key) < ($1.cluster, $1.key) }
    }

    /// A sentence for each placement that may have records for this caller, and has not shown them.
    package var gaps: [String] {
        failures.filter { $0.error.code != .permissionDenied }.map {
            "placement \($0.placement) has not shown its records (\($0.error))"
        }
    }

    /// Says that the cluster has no record, and which clusters have.
    package func absence(of cluster: String) -> String {
        let known = Set(records(of: nil).map(\.cluster)).sorted()
        return "there is no record of \(cluster)"
            + (known.isEmpty ? "" : "; " + KnownWords.help(for: cluster, among: known))
    }

    /// A placement that refuses the caller is no gap, because many callers have rights in one placement only.
    private func noteHiddenRecords() {
        let isRefused = failures.contains { $0.error.code == .permissionDenied }
        let isFiltered = answers.values.contains { (try? $0.get().partial) == true }
        if isRefused || isFiltered { PartialNotice.give(about: "records of clusters") }
    }

    private var failures: [(placement: String, error: ClientError)] {
        answers.sorted { $0.key < $1.key }.compactMap { placement, answer in
            if case .failure(let error) = answer { (placement, error) } else { nil }
        }
    }

    private static func ask(_ placement: String, by client: FailoverClient) async -> Answer {
        do {
            return .success(try await client.clusterRecords(in: placement))
        } catch {
            return .failure(error)
        }
    }
}

extension Claviger_V1_ClusterRecord {
    package var placement: String { String(key.prefix { $0 != "/" }) }
}
