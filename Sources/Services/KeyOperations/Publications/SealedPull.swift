package import KeyModel

/// A pull as it travels from a subscriber to an owner.
package struct SealedPull: Hashable, Sendable {
    package let ownerPlacement: PlacementName
    package let ownerCluster: [UInt8]
    package let subscriberCluster: [UInt8]
    /// The public key that material is sealed to. Its pair exists only for this pull.
    package let recipient: [UInt8]
    package let request: PullRequest

    package init(
        ownerPlacement: PlacementName, ownerCluster: [UInt8], subscriberCluster: [UInt8], recipient: [UInt8],
        request: PullRequest
    ) {
        self.ownerPlacement = ownerPlacement
        self.ownerCluster = ownerCluster
        self.subscriberCluster = subscriberCluster
        self.recipient = recipient
        self.request = request
    }
}

/// The owner's answer to one report, with the material that it brings.
package struct SealedAnswer: Hashable, Sendable {
    /// The material of one version, sealed to the recipient of the pull.
    package struct Version: Hashable, Sendable {
        package let number: KeyVersionNumber
        package let sealed: [UInt8]

        package init(number: KeyVersionNumber, sealed: [UInt8]) {
            self.number = number
            self.sealed = sealed
        }
    }

    package var answer: PullAnswer
    package var material: [Version] = []
    /// Why the owner could not record the report, or could not deliver; nil if nothing failed.
    package var failure: KMSError.Code?

    package init(_ answer: PullAnswer) { self.answer = answer }
}

/// Takes pulls to the nodes of partners.
package protocol PullTransport: Sendable {
    /// Returns a result for each report, in their order. `subscriber` is the placement whose row `partner` is.
    func deliver(_ pull: SealedPull, to partner: Partner, of subscriber: PlacementName) async throws(KMSError)
        -> [Result<SealedAnswer, KMSError>]
}
