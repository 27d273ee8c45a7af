/// A violation in a run's history, or a question that its record leaves open.
package struct Finding: Sendable, Codable, Equatable {
    /// What is wrong or open; the raw value stands in reports.
    package enum Kind: String, Sendable, Codable, CaseIterable {
        /// Answers about a key that no order of the calls explains.
        case noOrder
        /// A read of a register that is older than what was acknowledged before it.
        case staleRead
        /// An acknowledged write that is gone.
        case lostWrite
        /// An acknowledged write that could not be read at the end.
        case unanswered
        /// A disabled key was used later than the bound of staleness allows.
        case servedAfterRevocation
        /// A version protected longer after its replacement than the bound allows.
        case oldVersion
        /// A node without a quorum served longer than the bound allows.
        case servedWithoutQuorum
        /// A key was made while neither of two regions could go on.
        case writtenWithoutQuorum
        /// A ciphertext that must open was refused, or opened to something else.
        case unopened
        /// A turnover or receipt that is not complete, a key that it lost, or a destroyed one that still decrypts.
        case turnover
        /// The partner decrypted after its lease had ended.
        case servedAfterLease
        /// Two leaders of one group in one term.
        case twoLeaders
        /// An answer of a node that a recovery has fenced, from its old disk.
        case abandonedHistory
        /// More than one of several simultaneous restores reported success.
        case twoRestores
        /// Two replicas with different rows at the same log entry.
        case unequalReplicas
        /// The doctor did not report a failure that it must report.
        case falseAllClear
        /// An answer about a policy that its history does not explain.
        case policy
        /// A call through a proxy failed.
        case proxyCall
        /// The writes through a proxy have not made exactly one key or version each.
        case writeCount
        /// A cache served a destroyed key after the date in its receipt, or that date is wrong.
        case servedFromCache
        /// A call of a cache's sidecar failed although its key could be used.
        case cacheCall
        /// A node's reply without a row in its audit record, or with a row that contradicts it.
        case auditMissing
        /// More than one row for one attempt.
        case auditDoubled
        /// A row without an attempt at that node.
        case auditForeign
        /// Material, plaintext or names where they must not be.
        case leak
        /// The search for an order was longer than its budget.
        case undecided

        /// Whether `Measure.auditMismatches` counts it.
        package var isAuditMismatch: Bool { [.auditMissing, .auditDoubled, .auditForeign].contains(self) }

        /// Whether `Measure.violations` counts it.
        package var isViolation: Bool {
            !isAuditMismatch && ![.lostWrite, .unanswered, .leak, .undecided].contains(self)
        }
    }

    package var kind: Kind
    /// A sentence with times since the beginning of the load and numbers of calls.
    package var text: String
    /// Numbers of the calls concerned, in order.
    package var calls: [Int] = []
    /// Whether other work on the machine can cause it. That is never so for a violation.
    package var needsIdleMachine = false
}
