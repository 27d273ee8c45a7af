import KeyModel
import TTLV

/// An operation that works. Query lists these, and each has its own metrics.
struct SupportedOperation: Sendable {
    static let all = [
        Self(.create, "Create", .createKey),
        Self(.createKeyPair, "CreateKeyPair", .createKey),
        Self(.register, "Register", .importKey),
        Self(.rekey, "Rekey", .createKey),
        Self(.locate, "Locate", .listKeys),
        Self(.check, "Check", .describeKey),
        Self(.get, "Get", .releaseKey),
        Self(.getAttributes, "GetAttributes", .describeKey),
        Self(.getAttributeList, "GetAttributeList", .describeKey),
        Self(.addAttribute, "AddAttribute", .tagKey),
        Self(.modifyAttribute, "ModifyAttribute", .tagKey),
        Self(.deleteAttribute, "DeleteAttribute", .tagKey),
        Self(.obtainLease, "ObtainLease", .describeKey),
        Self(.activate, "Activate", .enableKey),
        Self(.revoke, "Revoke", .deactivateKey),
        Self(.destroy, "Destroy", .scheduleDestruction),
        Self(.query, "Query", nil),
        Self(.discoverVersions, "DiscoverVersions", nil),
        Self(.encrypt, "Encrypt", .encrypt),
        Self(.decrypt, "Decrypt", .decrypt),
        Self(.sign, "Sign", .sign),
    ]

    let operation: KMIPOperation
    let name: String
    /// The action under which a request is recorded if it fails before a service sees it; nil for no record.
    let action: Action?

    private init(_ operation: KMIPOperation, _ name: String, _ action: Action?) {
        self.operation = operation
        self.name = name
        self.action = action
    }
}
