import Bytes
import HTTPClient
package import KubernetesAPI
import StrictJSON

/// Gives each new node of a release a Secret with a passphrase. It reads no Secret, and changes none.
package struct PassphraseSecrets {
    /// What has come of one node's Secret.
    package enum Outcome: Equatable, Sendable {
        case created
        case kept
        /// The node has a volume, which a new passphrase would not open.
        case lost

        /// From the API server's answer to the creation, which was a dry run if the node has a volume. Nil for a
        /// refusal.
        package init?(code: UInt, hasVolume: Bool) {
            switch code {
            case 409: self = .kept
            case 200...202: self = hasVolume ? .lost : .created
            default: return nil
            }
        }
    }

    private let release: HelmRelease
    private let client: APIClient

    package init(of release: HelmRelease, access: ClusterAccess) throws {
        self.release = release
        client = APIClient(session: try APISession(access), requestsPerSecond: 20)
    }

    /// Tells of each Secret in a line. Throws at the first one that is lost.
    package func create(tell: (String) throws -> Void) async throws {
        for node in release.nodes {
            let name = release.objectName(of: node)
            switch try await create(for: node) {
            case .created: try tell("created the Secret \(name) with a new passphrase")
            case .kept: try tell("the Secret \(name) exists, and stays as it is")
            case .lost:
                throw KubernetesFailure(
                    "the Secret \(name) is missing, and a new passphrase would not open the volume "
                        + "\(release.dataClaimName(of: node)): restore the Secret. If the node has another seal, set "
                        + "its seals.passphrase to false. If it has none, treat the volume as lost")
            }
        }
    }

    private func create(for node: String) async throws -> Outcome {
        let claimName = release.dataClaimName(of: node)
        let claim = try await client.send(.metadata(of: release.path("persistentvolumeclaims", claimName)))
        guard [200, 404].contains(claim.code) else {
            throw KubernetesFailure("the claim \(claimName) cannot be read: \(claim.refusal)")
        }
        // A dry run tells whether the Secret exists, without the right to read it.
        let hasVolume = claim.code == 200
        let target = release.path("secrets") + (hasVolume ? "?dryRun=All" : "")
        let answer = try await client.send(.creation(of: secret(of: node), at: target))
        guard let outcome = Outcome(code: answer.code, hasVolume: hasVolume) else {
            throw KubernetesFailure("the Secret \(release.objectName(of: node)) cannot be created: \(answer.refusal)")
        }
        return outcome
    }

    private func secret(of node: String) -> JSON {
        var generator = SystemRandomNumberGenerator()
        let passphrase = Hexadecimal.encode((0..<32).map { _ in UInt8.random(in: .min ... .max, using: &generator) })
        // Argo CD would prune a Secret with the label app.kubernetes.io/instance.
        let labels = JSON(["app.kubernetes.io/name": .string("clavigerd"), "claviger/node": .string(node)])
        return JSON([
            "apiVersion": .string("v1"), "kind": .string("Secret"),
            "metadata": JSON(["name": .string(release.objectName(of: node)), "labels": labels]),
            "stringData": JSON(["passphrase": .string(passphrase)]),
        ])
    }
}
