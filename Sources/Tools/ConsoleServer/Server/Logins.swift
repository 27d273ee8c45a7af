import Bytes
import Crypto

/// The codes of printed links, and the tokens that browser tabs have got for them. Only digests are kept and compared,
/// so the time of a refusal says nothing about a secret.
package struct Logins {
    static let codeLifetime = Duration.seconds(60)
    /// One more code or token ends the oldest.
    package static let capacity = 64

    private var codes: [(digest: [UInt8], expires: ContinuousClock.Instant)] = []
    private var tokens: [[UInt8]] = []

    package init() {}

    /// Returns the code for a new link.
    package mutating func newCode(at now: ContinuousClock.Instant) -> String {
        let code = Self.newSecret()
        codes = codes.suffix(Self.capacity - 1) + [(Self.digest(of: code), now + Self.codeLifetime)]
        return code
    }

    /// Returns a new token, or nil if the code is unknown, used or expired.
    package mutating func redeem(_ code: String, at now: ContinuousClock.Instant) -> String? {
        let digest = Self.digest(of: code)
        guard let index = codes.firstIndex(where: { $0.digest == digest }) else { return nil }
        guard now < codes.remove(at: index).expires else { return nil }
        let token = Self.newSecret()
        tokens = tokens.suffix(Self.capacity - 1) + [Self.digest(of: token)]
        return token
    }

    /// Whether the token is one of a tab that is logged in.
    package func accepts(_ token: String) -> Bool { tokens.contains(Self.digest(of: token)) }

    /// Does nothing for an unknown token.
    package mutating func revoke(_ token: String) {
        let digest = Self.digest(of: token)
        tokens.removeAll { $0 == digest }
    }

    private static func newSecret() -> String {
        SymmetricKey(size: .bits256).withUnsafeBytes { Hexadecimal.encode($0) }
    }

    private static func digest(of secret: String) -> [UInt8] { Array(SHA256.hash(data: Array(secret.utf8))) }
}
