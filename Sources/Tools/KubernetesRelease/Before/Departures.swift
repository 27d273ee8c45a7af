package import KubernetesAPI
package import StrictJSON

/// Keeps a release from dropping a member of the federation. Helm would delete its pod, and ask no budget.
///
/// Only the directory knows who is a member. A pod that is broken or missing may still belong to a voter.
package struct Departures {
    private let release: HelmRelease
    private let client: APIClient

    /// - Parameter release: has the nodes that are to stay.
    package init(from release: HelmRelease, access: ClusterAccess) throws {
        self.release = release
        client = APIClient(session: try APISession(access), requestsPerSecond: 20)
    }

    /// Throws unless the federation confirms that it has none of the nodes that the release drops.
    ///
    /// - Parameter makeDoctor: is called only if a node leaves, since a first install has no federation to ask.
    package func check(asking makeDoctor: () throws -> ReleaseDoctor) async throws {
        let selector = "app.kubernetes.io/name=clavigerd,app.kubernetes.io/instance=\(release.name)"
        let target =
            "\(release.path("statefulsets", in: "/apis/apps/v1"))?labelSelector=\(APIRequest.escaped(selector))"
        let list = try await client.send(APIRequest(target: target)).fields(as: "the StatefulSets of the release")
        let leaving = Self.nodes(in: list["items"]?.elements ?? [], beyond: release.nodes)
        guard !leaving.isEmpty else { return }
        let federation: Result<FederationView, NoFederation>
        do {
            var doctor = try makeDoctor()
            federation = await doctor.view()
        } catch {
            federation = .failure(NoFederation("\(error)"))
        }
        if let objection = Self.objection(to: leaving, leaving: release, federation: federation) {
            throw KubernetesFailure(objection)
        }
    }

    /// The nodes that have a StatefulSet, and are not to stay.
    package static func nodes(in statefulSets: [JSON], beyond staying: [String]) -> [String] {
        statefulSets.compactMap { $0["metadata"]?["labels"]?["claviger/node"]?.text }
            .filter { !staying.contains($0) }.sorted()
    }

    /// Why these nodes may not leave the release. Nil if they may.
    package static func objection(
        to nodes: [String], leaving release: HelmRelease, federation: Result<FederationView, NoFederation>
    ) -> String? {
        switch federation {
        case .success(let view):
            let members = nodes.filter { view.verdicts[$0] != nil }
            guard !members.isEmpty else { return nil }
            return "`nodes` lacks \(members.joined(separator: ", ")), which the federation still has: put each back, "
                + "or first run 'claviger node remove'"
        case .failure(let failure):
            let names = nodes.map(release.objectName).joined(separator: " ")
            return "`nodes` lacks \(nodes.joined(separator: ", ")), and the federation cannot be asked about that: "
                + "\(failure.reason)\nput each back, or if you are sure that it is no member, first run 'kubectl "
                + "delete statefulset \(names)'"
        }
    }
}
