import Bytes
package import KeyModel
import ServiceCore

/// A tenant of a placement, as the AWS KMS API names it. Clients store these names in their ciphertexts, so the way
/// they are computed never changes.
package struct AWSAccount: Sendable {
    package let placement: PlacementName
    package let tenant: TenantName
    /// Twelve digits. The first is not zero, so that a configuration file may take them for a number.
    package let number: String
    private let prefix: String

    package init(_ tenant: TenantName, in placement: PlacementName, clusterID: [UInt8]) throws(KMSError) {
        let digest = try sha256(of: Array("claviger account\0".utf8) + clusterID + tenant.rawValue.utf8)
        self.placement = placement
        self.tenant = tenant
        number = String(100_000_000_000 + digest.bigEndian(at: 0, as: UInt64.self) % 900_000_000_000)
        prefix = "arn:aws:kms:\(placement):\(number):"
    }

    /// The ARN of a key of this tenant.
    package func arn(ofKey id: KeyID) -> String { prefix + "key/" + id.uuid }

    /// The ARN of an alias, whose name is given without `alias/`.
    package func arn(ofAlias name: String) -> String { prefix + "alias/" + name }

    /// The ARN of `root`, `user/NAME` or `role/NAME`.
    package func arn(ofPrincipal path: String) -> String { "arn:aws:iam::\(number):\(path)" }
}
