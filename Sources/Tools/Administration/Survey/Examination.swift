import ArgumentParser
package import ClientAPI
import Files
import FoundationEssentials
package import Identity
import NIOCore
import Topology
package import Verification

/// What `claviger doctor` asks of a federation.
package struct Examination {
    private let without: [String]
    private let readsPolicies: Bool

    /// - Parameters:
    ///   - without: the regions that the federation must be able to lose now.
    ///   - readsPolicies: false for a caller that may not, and whose every attempt would be recorded as denied.
    package init(without: [String] = [], readsPolicies: Bool = true) {
        self.without = without
        self.readsPolicies = readsPolicies
    }

    /// Judges the caller's identity and the federation. `withClient` runs its argument with a client.
    package func diagnosis(
        as identity: IdentityDirectory,
        withClient: ((FailoverClient) async throws -> FederationHealth) async throws -> FederationHealth
    ) async throws -> Diagnosis {
        var diagnosis = Diagnosis()
        Self.examine(identity, &diagnosis)
        let health: FederationHealth
        do {
            health = try await withClient { try await self.health(by: $0) }
        } catch  where error is ClientError || error is CommandFailure || error is LocatedError {
            let isRefused = (error as? ClientError)?.code == .stale
            diagnosis.add(
                .failure, .node, "federation", "\(error)",
                advice: isRefused
                    ? "the nodes that answer do not take part in the federation: keep their disks, and start the other "
                        + "nodes or specify one with --endpoint. Only if all other nodes are permanently lost, run "
                        + "'claviger recover'"
                    : "specify a running node and an operator's identity, or run 'claviger doctor --host' on a node's "
                        + "machine")
            return diagnosis
        }
        diagnosis.examine(health, without: without, now: Diagnosis.now)
        return diagnosis
    }

    /// Asks every node. Throws if the federation does not answer, or has no nodes yet.
    package func health(by client: FailoverClient) async throws -> FederationHealth {
        let survey = try await FederationSurvey.take(client)
        // A caller without the right to ask learns nothing, which must not read as an outage of every node.
        if survey.federation.groups.isEmpty { _ = try survey.answers[survey.federation.answeredBy]?.get() }
        guard !survey.federation.nodes.isEmpty else {
            throw CommandFailure("the directory has no nodes yet: start its voters, and apply the topology")
        }
        if let unknown = without.first(where: { survey.region(named: $0) == nil }) {
            let known = survey.federation.regions.map(\.name).joined(separator: ", ")
            throw ValidationError("--without: there is no region '\(unknown)'; the regions are \(known)")
        }
        var health = survey.health
        var unchecked: [Diagnosis.Finding] = []
        // Clocks are read by calls of their own, on connections that are open by now.
        for (index, node) in survey.federation.nodes.enumerated() where health.nodes[index].facts.host != nil {
            let asked = Diagnosis.now
            let status = try? await client.nodeStatus(node: node.name, timeout: .seconds(3))
            guard let status, status.hasHost else {
                unchecked.append(Self.unchecked(.clock, of: node.name, what: "its clock"))
                continue
            }
            health.nodes[index].clock = .init(status.host.clock, asked: asked, answered: Diagnosis.now)
        }
        // Older nodes do not judge their authorities.
        for (index, node) in health.nodes.enumerated() where node.silence == nil && node.report == nil {
            guard let foreign = await foreignAuthorities(of: node.name, client) else {
                unchecked.append(Self.unchecked(.certificate, of: node.name, what: "the authorities that it trusts"))
                continue
            }
            health.nodes[index].facts.foreignAuthorities = foreign
        }
        if readsPolicies {
            health.policyFindings = await NarrowingForbid.findings(atFeatureLevel: health.featureLevel, by: client)
        }
        health.unchecked = unchecked
        return health
    }

    private static func unchecked(_ check: Diagnosis.Check, of node: String, what: String) -> Diagnosis.Finding {
        Diagnosis.Finding(
            .note, check, node, "not checked: the node has not told \(what)",
            advice: "run 'claviger doctor' again, and upgrade the node if it runs an older release")
    }

    /// Nil if the node does not show its authorities.
    private func foreignAuthorities(of node: String, _ client: FailoverClient) async -> [String]? {
        guard let status = try? await client.certificateStatus(node: node, timeout: .seconds(3)),
            let identity = try? CertificateSummary(pem: status.certificate, path: node).identity,
            let bundle = try? TrustBundle(pem: status.authorities, path: node)
        else { return nil }
        return bundle.foreignAuthorities(to: identity.trustDomain)
    }

    /// Adds the findings about the certificates and the key of an identity.
    package static func examine(_ identity: IdentityDirectory, _ diagnosis: inout Diagnosis) {
        let now = Diagnosis.now
        do throws(LocatedError) {
            let material = try IdentityMaterial(reading: identity)
            let name = try identity.summary().requireIdentity(path: identity.certificatePath)
            let end = try material.check(expecting: name).notAfter.milliseconds
            diagnosis.examine(certificateEnd: end, of: "own identity", now: now)
            let authorities =
                try CertificateFile.all(material.authorities, path: identity.authorityPath)
                + CertificateFile.all(material.certificates, path: identity.certificatePath).dropFirst()
            if let first = authorities.map({ CertificateSummary($0).notAfter.milliseconds }).min() {
                diagnosis.examine(certificateEnd: first, isAuthority: true, of: "own identity", now: now)
            }
            let foreign = try material.bundle().foreignAuthorities(to: name.trustDomain)
            diagnosis.examine(foreignAuthorities: foreign, of: "own identity")
        } catch {
            diagnosis.add(
                .failure, .certificate, "own identity", "\(error)",
                advice:
                    "check --identity and this host's clock; 'claviger ca issue' or 'node join' creates a new identity")
        }
        if let mode = PrivateFile.permissions(of: identity.keyPath), mode & 0o007 != 0 {
            diagnosis.add(
                .warning, .certificate, "own identity", "every user has access to the private key's file",
                advice: "chmod o= \(identity.keyPath)")
        }
    }
}

extension Date {
    fileprivate var milliseconds: Int64 { Int64(timeIntervalSince1970 * 1000) }
}
