/// Every kind of thing that a placement stores. Whoever gathers the facts of `Reach` must answer for each.
///
/// The raw value of a resource is its name in `ResourceKind.shipped`, and a test fails if one of those is missing here.
package enum StoredKind: String, CaseIterable, Sendable {
    case key, tenant, policy, grant, approvers, approvalRequest, custodians, limit, epoch, holder, history

    case alias, description, credential, mount, token, partner, subscription, database, lease
    case keyPolicy = "key-policy"
    case accessKey = "access-key"
    case loginMethod = "login-method"
    case loginRole = "login-role"
    case loginKeys = "login-keys"
    case secretID = "secret-id"
    case countedSecretID = "counted-secret-id"
    case userToken = "user-token"
    case tokenTenant = "token-tenant"
    case wrappedAnswer = "wrapped-answer"
    case kmipBinding = "kmip-binding"
    case kmipCaller = "kmip-caller"
    case partnerIndex = "partner-index"
    case secret = "kv-secret"
    case secretValue = "kv-value"
    case secretMetadata = "kv-metadata"
    case secretDefaults = "kv-config"
    case secretReceipt = "kv-receipt"
    case secretRule = "kv-rule"
    case secretSchedule = "kv-schedule"
    case clusterRecords = "cluster-records"
    case objectID = "object-id"
    case keyCertificate = "key-certificate"
    case pendingLease = "pending-lease"
    case endedLease = "ended-lease"
    case leaseRenewal = "lease-renewal"
    case revokedName = "revoked-name"
    case liftedName = "lifted-name"
    case pairAttributes = "pair-attributes"
    case issuerCertificate = "issuer-certificate"
}
