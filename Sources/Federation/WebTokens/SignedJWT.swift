import Sovereignty
import StrictJSON
import TextArmor

/// Why a JWT is not accepted. The first two cases say that the JWT may be of anybody.
package enum JWTRefusal: Error, Equatable, CustomStringConvertible {
    case criticalHeaders, unknownSigner
    case otherIssuer, neverExpires, expired, notYetValid
    case malformedTime(claim: String)

    /// The answers of logins contain these words. They quote nothing of the JWT.
    package var description: String {
        switch self {
        case .criticalHeaders: "the JWT has critical headers, which are not supported"
        case .unknownSigner: "error verifying token signature"
        case .otherIssuer: "invalid issuer (iss) claim"
        case .neverExpires: "the JWT has no expiration time (exp) claim"
        case .expired: "invalid expiration time (exp) claim: token is expired"
        case .notYetValid: "invalid not before (nbf) claim: token not yet valid"
        case .malformedTime(let claim): "the \(claim) claim of the JWT is not a number"
        }
    }
}

/// A JWT in its compact form, which nobody has verified yet.
package struct SignedJWT: Sendable {
    /// The issuer's clock may be ahead by so many seconds.
    private static let clockTolerance = 60.0

    private let header: JSON
    private let claims: JSON
    private let signedPart: [UInt8]
    private let signature: [UInt8]

    /// Nil unless the text has three parts in base64url, of which the first two are JSON objects without repeated
    /// names. White space around it is skipped, since JWTs are read from files.
    package init?(_ text: String) {
        let words = text.utf8.split { " \t\r\n".utf8.contains($0) }
        guard words.count == 1 else { return nil }
        let parts = words[0].split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false).map { Array($0) }
        guard parts.count == 3, let header = Self.object(in: parts[0]), let claims = Self.object(in: parts[1]),
            let signature = Self.decode(parts[2])
        else { return nil }
        self.header = header
        self.claims = claims
        self.signature = signature
        signedPart = parts[0] + [UInt8(ascii: ".")] + parts[1]
    }

    package var hasCriticalHeaders: Bool { header["crit"] != nil }

    /// Whether it has the form of a Kubernetes token, whoever has signed it.
    package var claimsServiceAccount: Bool { claims["kubernetes.io"] != nil }

    /// The claims, if a key has signed them for the issuer and they are valid at `now`, in milliseconds since 1970.
    package func verified(by keys: [IssuerKey], issuer: String, now: Int64) async throws(JWTRefusal) -> JWTClaims {
        guard !hasCriticalHeaders else { throw .criticalHeaders }
        guard await isSigned(byOneOf: keys) else { throw .unknownSigner }
        guard let named = claims["iss"]?.text, NameRules.same(named, issuer) else { throw .otherIssuer }
        let seconds = Double(now) / 1000
        guard let end = try date(named: "exp") else { throw .neverExpires }
        guard seconds < end else { throw .expired }
        if let start = try date(named: "nbf"), seconds + Self.clockTolerance < start { throw .notYetValid }
        return JWTClaims(claims)
    }

    private func isSigned(byOneOf keys: [IssuerKey]) async -> Bool {
        let id = header["kid"]?.text
        for key in keys where key.algorithm.rawValue == header["alg"]?.text {
            let mayHaveSigned = id == nil || key.id == nil || key.id == id
            if mayHaveSigned, await key.isValid(signature, of: signedPart) { return true }
        }
        return false
    }

    private func date(named name: String) throws(JWTRefusal) -> Double? {
        guard let value = claims[name] else { return nil }
        guard case .number(let text) = value, let seconds = Double(text), seconds.isFinite else {
            throw .malformedTime(claim: name)
        }
        return seconds
    }

    private static func object(in part: [UInt8]) -> JSON? {
        guard let bytes = decode(part), let json = try? JSON(parsing: bytes), case .object = json else { return nil }
        return json
    }

    private static func decode(_ part: [UInt8]) -> [UInt8]? {
        let isBase64URL = part.allSatisfy {
            NameRules.isLowercaseOrDigit($0) || NameRules.isCapital($0) || "-_".utf8.contains($0)
        }
        return isBase64URL ? Base64.decode(String(decoding: part, as: UTF8.self)) : nil
    }
}

/// The claims of a verified JWT.
package struct JWTClaims: Sendable {
    private let json: JSON

    fileprivate init(_ json: JSON) { self.json = json }

    /// The account for which Kubernetes has made the token. Nil unless the subject names the same account.
    package var serviceAccount: (namespace: String, name: String)? {
        guard let namespace = text("/kubernetes.io/namespace"), let name = text("/kubernetes.io/serviceaccount/name"),
            let subject = text("sub"), NameRules.same(subject, "system:serviceaccount:\(namespace):\(name)")
        else { return nil }
        return (namespace, name)
    }

    /// Whether the JWT was made for this audience. Claims are compared as bytes, never by Unicode equivalence.
    package func isMeant(for audience: String) -> Bool { values("aud").contains { NameRules.same($0, audience) } }

    /// The claim if it is a string that is not empty.
    package func text(_ name: String) -> String? { claim(name)?.text.flatMap { $0.isEmpty ? nil : $0 } }

    /// The claim, or each item if it is a list. Numbers and booleans count as they are written.
    package func values(_ name: String) -> [String] {
        guard let claim = claim(name) else { return [] }
        var items = [claim]
        if case .array(let list) = claim { items = list }
        return items.compactMap { item -> String? in
            switch item {
            case .string(let text), .number(let text): text
            case .bool(let value): String(value)
            case .null, .array, .object: nil
            }
        }
    }

    /// A name that begins with a slash is a JSON pointer through objects (RFC 6901).
    private func claim(_ name: String) -> JSON? {
        guard name.hasPrefix("/") else { return json[name] }
        var value: JSON? = json
        for step in name.dropFirst().split(separator: "/", omittingEmptySubsequences: false) {
            value = value?[Self.unescaped(step)]
        }
        return value
    }

    private static func unescaped(_ step: Substring) -> String {
        let pieces = step.split(separator: "~", omittingEmptySubsequences: false)
        return pieces.dropFirst().reduce(String(pieces[0])) { name, piece in
            switch piece.first {
            case "0": "\(name)~\(piece.dropFirst())"
            case "1": "\(name)/\(piece.dropFirst())"
            default: "\(name)~\(piece)"
            }
        }
    }
}
