import Authority
import ClientAPI
import Identity
import NIOCore
import Topology
import Transport

/// Asks the nodes in the signer's own name.
struct FederationProbe {
    private let client: FailoverClient

    /// Runs the body with new connections, and ends them.
    static func using<Answer>(
        _ nodes: [ClientEndpoint], as state: ServedAuthority.State, _ body: (FederationProbe) async throws -> Answer
    ) async throws -> Answer {
        var configuration = ClientConfiguration(endpoints: nodes, credentials: state.credentials)
        configuration.trustDomain = state.authority.trustDomain
        let client = try await FailoverClient(configuration, defaultTimeout: .seconds(3))
        do {
            let answer = try await body(FederationProbe(client: client))
            await client.close()
            return answer
        } catch {
            await client.close()
            throw error
        }
    }

    func report() async -> FederationReport {
        var report = FederationReport()
        let federation: Claviger_V1_DescribeFederationResponse
        do {
            federation = try await client.describeFederation()
        } catch {
            report.silence = error.message
            report.isRefused = Self.isRefusal(error)
            return report
        }
        for region in federation.regions { report.jurisdictions[region.name] = region.jurisdictions }
        for node in federation.nodes { report.members[node.name] = .init(region: node.region, hasRun: !node.isAwaited) }
        var wasRefused = false
        // All are asked: a revoked node would not tell on itself.
        for (node, answer) in await ask(federation.nodes.map(\.name), { try await $0.revocations(node: $1) }) {
            switch answer {
            case .success(let list):
                report.revoked = Set(list.entries.map(\.subject)).union(report.revoked ?? [])
                report.operators.formUnion(list.operators)
            case .failure(let error as ClientError):
                // While a program without the list takes part, there is none.
                if error.code == .unsupported { report.revoked = report.revoked ?? [] }
                if Self.isDistrust(error) { report.distrusting.append(node) }
                if Self.isRefusal(error) { wasRefused = true }
            case .failure: break
            }
        }
        report.isRefused = wasRefused && report.revoked == nil
        return report
    }

    /// The fingerprints of the keys of those nodes that answer.
    func keys(of nodes: [String]) async -> [String: String] {
        var keys: [String: String] = [:]
        for (node, answer) in await ask(nodes, { try await $0.certificateStatus(node: $1).certificate }) {
            guard let summary = try? CertificateSummary(pem: answer.get(), path: node) else { continue }
            if summary.identity?.nodeName == node { keys[node] = summary.key }
        }
        return keys
    }

    /// The answers in the order of the nodes' names.
    private func ask<Answer: Sendable>(
        _ nodes: [String], _ call: @escaping @Sendable (FailoverClient, String) async throws -> Answer
    ) async -> [(node: String, answer: Result<Answer, any Error>)] {
        await withTaskGroup(of: (node: String, answer: Result<Answer, any Error>).self) { [client] group in
            for node in nodes {
                group.addTask {
                    do {
                        let answer = try await call(client, node)
                        return (node, .success(answer))
                    } catch {
                        return (node, .failure(error))
                    }
                }
            }
            return await group.reduce(into: []) { $0.append($1) }.sorted { $0.node < $1.node }
        }
    }

    private static func isDistrust(_ error: ClientError) -> Bool {
        (error.failures + error.unreached).contains {
            if case .ownCertificateRefused = $0.cause { true } else { false }
        }
    }

    private static func isRefusal(_ error: ClientError) -> Bool {
        isDistrust(error) || error.code == .permissionDenied || error.code == .unauthenticated
    }
}
