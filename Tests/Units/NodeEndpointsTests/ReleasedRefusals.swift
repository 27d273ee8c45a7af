/// What nodes of the releases answer, as `REASON | CODE | MESSAGE`. The reason is what a client has to read from it.
/// It is `none` for a policy with a word that 0.2 does not know.
///
/// `test_released_refusals.py` provokes each of these at the real programs, and compares. It replaces the ID of a
/// request for approval with `0a1b`.
enum ReleasedRefusals {
    static let lines = """
        plaintextServedAt | sovereigntyViolation | plaintext of placement eu is not served in region eu-west
        notFound.placement | keyNotFound | there is no placement mars
        refused.malformedKeyName | invalidRequest | a key name has three parts, placement/tenant/key, as eu/acme/orders
        topologyUnreadable | invalidRequest | topology: expected a mapping
        differentBindingExists | alreadyExists | the KMIP binding disks exists for \
        spiffe://claviger.local/workload/disks, tenant a, not releasable: ask to replace it
        none | invalidRequest | the policy: line 1: statements[0].actions[0]: 'secrets' is no action; known here: use, \
        manage, admin, read, destroy, and the single actions in docs/policies.md
        none | invalidRequest | the policy: line 1: statements[0].secrets: unknown key; known here: id, effect, \
        principals, actions, keys, when
        unknownMethod | unsupported | unknown method
        approvalPending | approvalRequired | request 0a1b has 0 of 1 approvals: approvers run `claviger approval \
        approve eu 0a1b --key FILE`, then repeat this call
        approvalPending | approvalRequired | request 0a1b has 0 of 1 approvals: approvers run `claviger approval \
        approve eu 0a1b --key FILE`, then retry this call
        """
}
