package import StrictJSON

/// The keys of a JSON Web Key Set that verify signatures. As RFC 7517 asks, keys of other uses and types are skipped.
package struct WebKeySet: Sendable {
    /// The most keys for signatures that a set may have.
    package static let keyLimit = 32
    private static let storedBytesLimit = 32 << 10
    /// What a key needs to be read again. Certificates, which are much larger, are not stored.
    private static let storedMembers = ["kid", "kty", "alg", "crv", "n", "e", "x", "y"]

    package let keys: [IssuerKey]
    /// The set as it is stored. It is the same for the same keys in any order.
    package let bytes: [UInt8]

    /// Throws unless the set has a usable key.
    package init(parsing bytes: [UInt8]) throws(IssuerKeyError) {
        let json: JSON
        do {
            json = try JSON(parsing: bytes)
        } catch {
            throw IssuerKeyError("the key set is not JSON: \(error)")
        }
        try self.init(json)
    }

    package init(_ json: JSON) throws(IssuerKeyError) {
        guard case .array(let items)? = json["keys"] else {
            throw IssuerKeyError("a JSON Web Key Set is an object with the list \"keys\"")
        }
        guard !items.contains(where: { $0["d"] != nil || $0["k"] != nil }) else { throw IssuerKeyError.isPrivate }
        var usable: [(key: IssuerKey, json: JSON)] = []
        var problem = ""
        for item in items where Self.isForSignatures(item) {
            let members = Self.storedMembers.compactMap { name in item[name].map { (key: name, value: $0) } }
            do throws(IssuerKeyError) {
                usable.append((try IssuerKey(webKey: item), .object(members)))
            } catch {
                problem = ": \(error)"
            }
            guard usable.count <= Self.keyLimit else {
                throw IssuerKeyError("a key set has at most \(Self.keyLimit) keys for signatures")
            }
        }
        guard !usable.isEmpty else { throw IssuerKeyError("the key set has no usable key for signatures\(problem)") }
        usable.sort { $0.json.bytes.lexicographicallyPrecedes($1.json.bytes) }
        keys = usable.map(\.key)
        bytes = JSON(["keys": .array(usable.map(\.json))]).bytes
        guard bytes.count <= Self.storedBytesLimit else {
            throw IssuerKeyError("the keys of a set have at most \(Self.storedBytesLimit) bytes")
        }
    }

    private static func isForSignatures(_ key: JSON) -> Bool {
        if case .array(let operations)? = key["key_ops"], !operations.contains(where: { $0.text == "verify" }) {
            return false
        }
        // SPIFFE bundles have a use of their own for these keys.
        return ["sig", "jwt-svid"].contains(key["use"]?.text ?? "sig")
    }
}
