import AccessOperations
import Addressing
import KeyModel
import StrictJSON
import TimeFormats
import WebTokens
import YAMLGuard

/// Reads the document of a login method. Documents are stored, so every later release must accept what this one does.
enum LoginMethodReader {
    private static let commonFields = ["type", "description", "roles"]
    private static let issuerFields = ["issuer", "keys", "jwks", "discoveryURL", "jwksURL"]
    private static let tokenFields = ["name", "ttl", "maxTTL", "period", "tokenUses", "policies"]
    private static let longestText = 1024

    static func method(in document: YAMLValue) throws(DocumentError) -> LoginMethod {
        let kind: LoginMethod.Kind = try document.fields(known: commonFields + issuerFields).required("type").word()
        let hasIssuer = kind == .jwt || kind == .kubernetes
        let fields = try document.fields(known: commonFields + (hasIssuer ? issuerFields : []))
        var method = LoginMethod(kind)
        method.description = try fields.optional("description").map(shortText) ?? ""
        if hasIssuer { try readIssuer(fields, into: &method) }
        let roles = try fields.required("roles")
        for item in try roles.items() {
            let role = try role(in: item, of: kind)
            guard !method.roles.contains(where: { $0.name == role.name }) else {
                throw item.error("the role '\(role.name)' is listed twice")
            }
            guard role.roleID == nil || !method.roles.contains(where: { $0.roleID == role.roleID }) else {
                throw item.error("another role has the same roleID")
            }
            method.roles.append(role)
            guard method.roles.count <= LoginLimits.rolesOfMethod else {
                throw roles.error("a method has at most \(LoginLimits.rolesOfMethod) roles; add a second method")
            }
        }
        return method
    }

    // MARK: The issuer

    private static func readIssuer(_ fields: YAMLFields, into method: inout LoginMethod) throws(DocumentError) {
        method.issuer = try shortText(fields.required("issuer"))
        if let keys = fields.optional("keys") {
            for item in try keys.isList ? keys.items() : [keys] { method.keys += try pemKeys(in: item) }
        }
        if let keySet = fields.optional("jwks") { method.keys += try webKeys(in: keySet) }
        guard method.keys.count <= LoginLimits.keysOfMethod else {
            throw fields.owner.error("a method has at most \(LoginLimits.keysOfMethod) keys")
        }
        if let address = fields.optional("discoveryURL") { method.keySource = .discovery(try url(address)) }
        if let address = fields.optional("jwksURL") {
            guard method.keySource == nil else { throw address.error("give either discoveryURL or jwksURL") }
            method.keySource = .keySet(try url(address))
        }
        guard !method.keys.isEmpty || method.keySource != nil else {
            throw fields.owner.error("the issuer's keys are missing: give keys, jwks, discoveryURL or jwksURL")
        }
    }

    private static func pemKeys(in item: YAMLValue) throws(DocumentError) -> [IssuerKey] {
        var pem = item
        var algorithm: IssuerKey.Algorithm?
        if (try? item.members()) != nil {
            let fields = try item.fields("pem", "algorithm")
            pem = try fields.required("pem")
            algorithm = try fields.optional("algorithm")?.word(IssuerKey.Algorithm.self)
        }
        let text = try pem.text()
        do throws(IssuerKeyError) {
            return try IssuerKey.all(inPEM: text, algorithm: algorithm)
        } catch {
            throw pem.error(error.description)
        }
    }

    /// A key set is a string of JSON, or is pasted into the document as it is.
    private static func webKeys(in value: YAMLValue) throws(DocumentError) -> [IssuerKey] {
        do throws(IssuerKeyError) {
            guard let text = try? value.text() else { return try WebKeySet(json(of: value)).keys }
            return try WebKeySet(parsing: Array(text.utf8)).keys
        } catch {
            throw value.error(error.description)
        }
    }

    private static func json(of value: YAMLValue) -> JSON {
        if let members = try? value.members() { return .object(members.map { ($0.key, json(of: $0.value)) }) }
        if let items = try? value.items() { return .array(items.map(json(of:))) }
        return (try? value.anyText()).map(JSON.string) ?? .null
    }

    private static func url(_ value: YAMLValue) throws(DocumentError) -> String {
        let text = try shortText(value)
        guard let url = WebURL(text), url.isProtected else {
            throw value.error("expected a URL such as https://HOST/PATH; http is accepted only for a loopback address")
        }
        return text
    }

    // MARK: Roles

    private static func role(in item: YAMLValue, of kind: LoginMethod.Kind) throws(DocumentError) -> LoginRole {
        let fields = try item.fields(known: tokenFields + conditionFields(of: kind))
        let name = try fields.required("name")
        var role = LoginRole(name: try name.text())
        guard TenantPrincipal.isName(role.name) else { throw name.error("a role's name \(TenantPrincipal.nameRule)") }
        try readToken(fields, into: &role)
        switch kind {
        case .approle:
            role.roleID = try fields.optional("roleID").map(shortText)
            role.secretIDTTL = try seconds(fields.optional("secretIDTTL"), atMost: Int64(UInt32.max))
            role.secretIDUses = try count(fields.optional("secretIDUses"))
        case .jwt: try readClaims(fields, into: &role)
        case .kubernetes:
            role.audiences = try list(fields.required("audiences"))
            role.namespaces = try list(fields.required("namespaces"))
            role.serviceAccounts = try list(fields.required("serviceAccounts"))
        case .cert:
            let identities = try fields.required("identities")
            for text in try list(identities) {
                role.identities.append(try checked(identities) { () throws(KMSError) in try .init(parsing: text) })
            }
        }
        return role
    }

    private static func conditionFields(of kind: LoginMethod.Kind) -> [String] {
        switch kind {
        case .approle: ["roleID", "secretIDTTL", "secretIDUses"]
        case .jwt: ["audiences", "subjects", "claims", "amr", "acr", "userClaim"]
        case .kubernetes: ["audiences", "namespaces", "serviceAccounts"]
        case .cert: ["identities"]
        }
    }

    private static func readToken(_ fields: YAMLFields, into role: inout LoginRole) throws(DocumentError) {
        let longest = Int64(LoginLimits.longestLife)
        role.ttl = try seconds(fields.optional("ttl"), atMost: longest)
        role.period = try seconds(fields.optional("period"), atMost: longest)
        role.maximumTTL = try seconds(fields.optional("maxTTL"), atMost: role.period == 0 ? longest : Int64(UInt32.max))
        role.tokenUses = try count(fields.optional("tokenUses"))
        guard role.ttl == 0 || role.period == 0 else { throw fields.owner.error("give either ttl or period") }
        guard role.maximumTTL == 0 || role.maximumTTL >= max(role.ttl, role.period) else {
            throw fields.owner.error("maxTTL is shorter than the ttl or the period")
        }
        guard let policies = fields.optional("policies") else { return }
        let names = try list(policies)
        role.policies = try checked(policies) { () throws(KMSError) in try TokenNarrowing.checked(names) }
    }

    private static func readClaims(_ fields: YAMLFields, into role: inout LoginRole) throws(DocumentError) {
        role.audiences = try list(fields.required("audiences"))
        role.subjects = try fields.optional("subjects").map(list) ?? []
        role.amr = try fields.optional("amr").map(list) ?? []
        role.acr = try fields.optional("acr").map(list) ?? []
        role.userClaim = try fields.optional("userClaim").map(shortText)
        for (name, patterns) in try fields.optional("claims")?.members() ?? [] {
            role.claims.append(LoginRole.BoundClaim(name: name, patterns: try list(patterns)))
        }
        // Public issuers sign a JWT with any audience for anybody.
        guard !role.subjects.isEmpty || !role.claims.isEmpty else {
            throw fields.owner.error(
                "give subjects or claims; write subjects: [\"*\"] to admit everybody of the issuer")
        }
    }

    // MARK: Values

    /// One value stands for a list of one.
    private static func list(_ value: YAMLValue) throws(DocumentError) -> [String] {
        guard value.isList else {
            let text = try shortText(value)
            return [text]
        }
        guard try !value.texts().isEmpty else { throw value.error("the list is empty") }
        return try value.items().map(shortText)
    }

    private static func shortText(_ value: YAMLValue) throws(DocumentError) -> String {
        let text = try value.text()
        guard text.utf8.count <= longestText else { throw value.error("has more than \(longestText) bytes") }
        return text
    }

    private static func count(_ value: YAMLValue?) throws(DocumentError) -> UInt32 {
        UInt32(try value?.integer(in: 0...Int(Int32.max)) ?? 0)
    }

    /// A number without a unit counts seconds, as it does in Vault.
    private static func seconds(_ value: YAMLValue?, atMost longest: Int64) throws(DocumentError) -> Int64 {
        guard let value else { return 0 }
        let text = try value.text()
        let milliseconds: Int64
        do throws(DurationFormat.Problem) {
            milliseconds = try DurationFormat.milliseconds(text, bareUnit: .seconds)
        } catch {
            throw value.error("\(error.rawValue); write a duration such as 10m or 24h")
        }
        guard milliseconds.isMultiple(of: 1000), milliseconds / 1000 <= longest else {
            throw value.error("must be whole seconds, and at most \(longest / 3600)h")
        }
        return milliseconds / 1000
    }

    private static func checked<Value>(_ value: YAMLValue, _ read: () throws(KMSError) -> Value) throws(DocumentError)
        -> Value
    {
        do {
            return try read()
        } catch {
            throw value.error(error.message)
        }
    }
}
