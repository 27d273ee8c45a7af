package import Administration
package import ClientAPI
import Identity
import NIOCore

/// A node's certificate and the authorities that it trusts.
package struct NodeCertificateRow: Encodable, Sendable {
    package let node: String
    @Nullable package var key: String? = nil
    @Nullable package var ends: String? = nil
    @Nullable package var issuer: String? = nil
    package var trusts: [String] = []
    @Nullable package var problem: String? = nil

    /// Asks all nodes that the client may ask, and sorts the rows by node.
    package static func all(by client: FailoverClient) async throws -> [Self] {
        let described = try await client.describeFederation()
        let names = client.asksOthers ? described.nodes.map(\.name) : [described.answeredBy]
        let rows = await withTaskGroup(of: Self.self) { group in
            for name in names { group.addTask { await Self.row(of: name, client) } }
            return await group.reduce(into: [Self]()) { $0.append($1) }
        }
        return rows.sorted { $0.node < $1.node }
    }

    private static func row(of node: String, _ client: FailoverClient) async -> Self {
        do {
            let status = try await client.certificateStatus(node: node, timeout: .seconds(3))
            let leaf = try CertificateFile.all(status.certificate, path: node)[0]
            let bundle = try TrustBundle(pem: status.authorities, path: node)
            let summary = CertificateSummary(leaf)
            return Self(
                node: node, key: summary.key, ends: summary.notAfter.timestampText,
                issuer: bundle.issuer(of: leaf)?.description, trusts: bundle.anchors.map(\.description).sorted())
        } catch let error as ClientError where error.code == .unsupported {
            return Self(node: node, problem: "the node's release is too old to report this")
        } catch {
            return Self(node: node, problem: "\(error)")
        }
    }
}
