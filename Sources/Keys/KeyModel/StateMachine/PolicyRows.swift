/// What holds for policies wherever they are stored: in a placement's group and in the directory.
enum PolicyRows {
    /// Most policies of one placement, and of the directory.
    static let most = 256

    /// The policy as it is stored in place of `present`. `whenFull` is the reason for refusing one too many.
    static func next(
        _ policy: Policy, after present: Policy?, count: @autoclosure () -> Int, whenFull: Refusal.Reason,
        changedAt: Int64
    ) throws(Refusal) -> Policy {
        if let present {
            // Zero means "whatever is there"; else the writer names the version that he saw.
            guard policy.version == 0 || policy.version == present.version else {
                throw Refusal(.policyVersionChanged, .name(policy.name), .number(present.version))
            }
        } else {
            guard policy.version == 0 else {
                throw Refusal(.policyNotCreated, .name(policy.name))
            }
            guard count() < most else { throw Refusal(whenFull, .count(most)) }
        }
        var stored = policy
        let (version, isFull) = (present?.version ?? 0).addingReportingOverflow(1)
        guard !isFull else { throw Refusal(.policyVersionExhausted) }
        stored.version = version
        stored.changedAt = changedAt
        return stored
    }

    /// Throws unless the policy is there in the version that the caller saw; zero for any.
    static func check(_ expected: UInt64, of name: String, present: Policy?) throws(Refusal) {
        guard let present else { throw Refusal(.noSuchPolicy) }
        guard expected == 0 || present.version == expected else {
            throw Refusal(.policyVersionChanged, .name(name), .number(present.version))
        }
    }
}
