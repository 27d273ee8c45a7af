import Transport

extension KeyClient {
    /// Over which holders a client spreads the uses of keys, such as Encrypt and Sign. Each goes to the holder with the
    /// fewest of this client's calls in flight. Writes, and reads of secrets and metadata, are never spread.
    ///
    /// Each node counts rate limits by itself, so a client that spreads over three holders gets three times the rate.
    public enum Balance: String, CaseIterable, Sendable {
        /// Every call goes to the first holder that answers.
        case first
        /// Calls are spread over the holders of the nearest region that answers.
        case region
        /// Calls are spread over the holders of all regions that may see plaintext.
        case all

        var setting: Transport.Balance {
            switch self {
            case .first: .first
            case .region: .region
            case .all: .all
            }
        }
    }
}
