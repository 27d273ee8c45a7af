// Nodes of 0.1 to 0.3 send no reasons, and no node does for a refusal that was stored below feature level 5. Only this
// file reads their messages. The words here are those of the releases, so they do not follow a rewording.

extension ClientError {
    /// Adds what a later node would have sent with this message.
    mutating func readReleasedMessage() {
        reason =
            switch code {
            case .sovereigntyViolation where message.hasPrefix("plaintext of placement "): ReasonName.plaintextServedAt
            case .keyNotFound where message.hasPrefix("there is no placement "): ReasonName.placementNotFound
            case .invalidRequest where message.hasPrefix("a key name has three parts"): ReasonName.malformedKeyName
            case .invalidRequest where message.hasPrefix("topology:"): ReasonName.topologyUnreadable
            case .alreadyExists where message.hasSuffix(": ask to replace it"): ReasonName.differentBindingExists
            case .unsupported where message == "unknown method": ReasonName.unknownMethod
            default: nil
            }
        guard code == .approvalRequired, let request = approvalInReleasedMessage else { return }
        reason = ReasonName.approvalPending
        approval = request
    }

    /// The message advises `claviger approval approve PLACEMENT REQUEST --key FILE`.
    private var approvalInReleasedMessage: AwaitedApproval? {
        guard let command = message.firstRange(of: "`claviger approval approve ") else { return nil }
        let arguments = message[command.upperBound...].split(separator: " ").prefix(2)
        return AwaitedApproval(trailer: arguments.joined(separator: "/"))
    }

    /// The first of these words that a node of 0.2 has refused in a policy, as an action or as a field.
    package func wordRefusedInPolicy(among words: [String]) -> String? {
        guard code == .invalidRequest, reason == nil else { return nil }
        return words.first { (word: String) -> Bool in
            message.contains("'\(word)'") || message.contains("].\(word): unknown key")
        }
    }
}
