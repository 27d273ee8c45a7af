import FoundationEssentials
import Glibc
import HTTPClient
import NIOHTTP1
import StrictJSON
import TextArmor

/// The answer of a key service or of an issuer of credentials. Its text may quote the request, so errors show only its
/// code.
struct ServiceAnswer {
    /// Who has answered, for errors.
    let place: String
    let status: Int
    let headers: HTTPHeaders
    let body: [UInt8]
    /// `null` unless the body is JSON.
    let json: JSON

    init(place: String, status: Int, headers: HTTPHeaders, body: [UInt8]) {
        self.place = place
        self.status = status
        self.headers = headers
        self.body = body
        json = (try? JSON(parsing: body)) ?? .null
    }

    var isSuccess: Bool { status == 200 }
    /// Whether the status alone says that a later attempt may succeed.
    var isTransient: Bool { status == 408 || status == 429 || status >= 500 }
    var xml: XMLContent { XMLContent(body[...]) }

    /// The bytes of a field in base64 of either alphabet.
    func bytes(_ field: JSON?, named name: String) throws(SealError) -> [UInt8] {
        guard let bytes = field?.text.flatMap(Base64.decode) else { throw lacks(name) }
        return bytes
    }

    /// A text that can stand in a header.
    func token(_ text: String?, named name: String) throws(SealError) -> String {
        guard let text, TokenFile.isToken(text) else { throw lacks(name) }
        return text
    }

    func lacks(_ name: String) -> SealError {
        SealError(.unavailable, "\(place) has answered without a valid \(name); check that the address is right")
    }

    /// The error for an answer that is no success. `code` is the provider's own name for it.
    func failure(_ kind: SealError.Code, code: String?, _ advice: String) -> SealError {
        let isPlain = { (character: Character) in
            character.isASCII && (character.isLetter || character.isNumber || "_ ".contains(character))
        }
        let shown = code.flatMap { (1...64).contains($0.count) && $0.allSatisfy(isPlain) ? " \($0)" : nil } ?? ""
        var error = SealError(kind, "\(place) answers \(status)\(shown): \(advice)")
        error.retryAfter = AskedPause.duration(now: Int64(time(nil))) { headers.first(name: $0) }
        return error
    }

    /// The error for an answer whose cause the node does not know. A guess would send people the wrong way.
    func unexplainedFailure(code: String?) -> SealError {
        guard !isTransient else { return transientFailure(code: code) }
        let advice =
            code == nil
            ? "this is no error that the service documents; check the address, and any proxy before it"
            : "look this code up in the provider's documentation, and the call in its log"
        return failure(.denied, code: code, advice)
    }

    func transientFailure(code: String?) -> SealError {
        failure(.unavailable, code: code, "it is unavailable or busy, and the node retries")
    }

    /// The service has not decrypted what the keyring has.
    func rejection(code: String?) -> SealError { failure(.rejected, code: code, SealError.otherKeyOrOwner) }

    /// The error for an issuer that has given no credentials.
    func refusalOfLogin(code: String?, _ advice: String) -> SealError {
        isTransient ? transientFailure(code: code) : failure(.denied, code: code, advice)
    }

    /// The access token in an answer of OAuth 2.0. Azure's metadata service writes its lifetime as a string.
    func accessToken() throws(SealError) -> Lease<String> {
        // App Service tells only when the token ends.
        let end = json["expires_on"]?.integer.map { max($0, 0) - Int64(time(nil)) }
        let token = try token(json["access_token"]?.text, named: "access_token")
        return Lease(token, seconds: json["expires_in"]?.integer ?? end ?? 0)
    }
}

extension SealError {
    static let otherKeyOrOwner = "the key, the cluster id or the node's name is not the one that sealed the node"
    static let foreignEntry = "the keyring's entry for this seal is not one that a node has written"
    static let otherKeyInSealsFile = "the seals file names another key than the one that sealed the node"
}

extension JSON {
    static func base64(_ bytes: [UInt8]) -> JSON { .string(Data(bytes).base64EncodedString()) }

    /// A whole number, with or without quotes.
    var integer: Int64? {
        if case .number(let digits) = self { Int64(digits) } else { text.flatMap { Int64($0) } }
    }

    /// The items of an array, and none of anything else.
    var arrayItems: [JSON] {
        if case .array(let items) = self { items } else { [] }
    }
}
