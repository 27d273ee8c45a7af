/// Why a node turns a peer away whose disk is not the one that is known. Nodes tell each other in a text of exactly
/// this form, which stays as it is: nodes of other versions read it.
package struct DiskRefusal: Hashable, Sendable {
    /// What is wrong with the peer's disk.
    package enum Cause: Hashable, Sendable {
        /// The incarnation was replaced by a newer one.
        case fenced(incarnation: UInt16, newest: UInt16)
        /// The incarnation was seen with another disk.
        case replaced
        /// The incarnation came with another disk before, and nobody here knows yet which is the right one.
        case doubtful
        /// The disk is from before the federation was set up anew and restored.
        case superseded
        /// The disk has a directory that a recovery has given up.
        case abandoned
        /// The two nodes belong to different setups of the federation, and neither knows which one is in use.
        case otherSetup
        /// The node with this number has left the federation.
        case removed(number: UInt16)
    }

    package var cause: Cause
    package var node: String
    /// How the peer may come back.
    package var offer: RejoinOffer?
    /// Whether a quorum confirmed the directory that makes the offer a moment ago. Only said from feature level 5 on.
    package var isConfirmed = false

    /// What a fenced node tells every peer. It is no refusal of a disk.
    package static let ofFencedNode = "this node takes no part, because it is fenced"

    package init(_ cause: Cause, of node: String, offer: RejoinOffer? = nil) {
        self.cause = cause
        self.node = node
        self.offer = offer
    }

    /// Whether the incarnation came with another disk than it had.
    package var isForOtherDisk: Bool { !isFence }

    /// Whether the federation goes on without the disk, so that its replicas must stop.
    package var isFence: Bool { ![.replaced, .doubtful, .otherSetup].contains(cause) }

    /// As it is sent.
    package var text: String {
        let reason =
            switch cause {
            case .fenced(let incarnation, let newest):
                "fenced: incarnation \(incarnation) of \(node) was replaced by \(newest)"
            case .replaced:
                "replaced-disk: \(node) was seen with another disk; it may have lost acknowledged state and must rejoin"
            case .doubtful:
                "replaced-disk: \(node) came with another disk before the directory here knows its seat"
            case .otherSetup: "replaced-disk: \(node) and its peer have disks from different setups of the federation"
            case .superseded: "fenced: \(node) has a disk from before the federation was restored"
            case .abandoned: "fenced: \(node) has a disk that a recovery of the directory has given up"
            case .removed(let number): "fenced: \(node) was removed from the federation as number \(number)"
            }
        return offer.map { "\(reason)\(isConfirmed ? " confirmed" : "") seat=\($0.text)" } ?? reason
    }

    /// Reads what a peer sent. Nil for every other text: peers refuse for many reasons.
    package init?(_ text: String) {
        var words = text.split(separator: " ", omittingEmptySubsequences: false)
        var offer: RejoinOffer?
        if let last = words.last, last.hasPrefix("seat=") {
            guard let named = RejoinOffer(last.dropFirst(5)) else { return nil }
            offer = named
            words.removeLast()
        }
        let isConfirmed = offer != nil && words.last == "confirmed"
        if isConfirmed { words.removeLast() }
        guard words.count > 4 else { return nil }
        var read: [DiskRefusal]
        if let incarnation = UInt16(words[2]), let newest = words.last.flatMap({ UInt16($0) }) {
            read = [DiskRefusal(.fenced(incarnation: incarnation, newest: newest), of: String(words[4]), offer: offer)]
        } else {
            let removal = words.last.flatMap { UInt16($0) }.map { [Cause.removed(number: $0)] } ?? []
            read = ([Cause.replaced, .doubtful, .otherSetup, .superseded, .abandoned] + removal).map {
                DiskRefusal($0, of: String(words[1]), offer: offer)
            }
        }
        for place in read.indices { read[place].isConfirmed = isConfirmed }
        // The form is written down once, where it is made.
        guard let exact = read.first(where: { $0.text == text }) else { return nil }
        self = exact
    }
}
