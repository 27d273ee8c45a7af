extension RunRecord {
    /// What was seen of the published keys. Times are nanoseconds since the beginning of the load.
    package struct PartnerRun: Sendable, Equatable {
        /// In the order of their ends.
        package var calls: [PartnerCall] = []
        /// In the order of their times.
        package var leases: [LeaseReading] = []
        package var revocations: [KeyRevocation] = []
        /// Receipts that are not complete on one side, for a person.
        package var openReceipts: [String] = []
        /// Destroyed versions that a disk of either side still opens.
        package var leaks: [String] = []

        package init() {}
    }

    /// A Decrypt of one of the owner's ciphertexts, at one holder of the partner.
    package struct PartnerCall: Sendable, Equatable {
        /// What the holder answered.
        package enum Outcome: Sendable, Equatable {
            case opened
            case wrongPlaintext
            /// The holder has looked at the copy, and refused with this code.
            case refused(String)
            case unanswered(String)
        }

        package var node: String
        /// The owner's name of the key.
        package var key: String
        package var start: Int64
        package var end: Int64
        package var outcome: Outcome

        package init(node: String, key: String, start: Int64, end: Int64, outcome: Outcome) {
            self.node = node
            self.key = key
            self.start = start
            self.end = end
            self.outcome = outcome
        }
    }

    /// The end of the partner's lease, as the owner told it. The owner's receipts rely on that date.
    package struct LeaseReading: Sendable, Equatable {
        package var key: String
        package var asked: Int64
        package var leaseEnd: Int64

        package init(key: String, asked: Int64, leaseEnd: Int64) {
            self.key = key
            self.asked = asked
            self.leaseEnd = leaseEnd
        }
    }

    /// The owner has disabled a published key, or scheduled its destruction.
    package struct KeyRevocation: Sendable, Equatable {
        package var key: String
        package var asked: Int64
        package var acknowledged: Int64

        package init(key: String, asked: Int64, acknowledged: Int64) {
            self.key = key
            self.asked = asked
            self.acknowledged = acknowledged
        }
    }
}
