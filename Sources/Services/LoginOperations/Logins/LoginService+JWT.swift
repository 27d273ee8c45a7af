import KeyModel
import ServiceCore
import Sovereignty
import WebTokens

/// Logins with a JWT, of any issuer or of a Kubernetes service account.
extension LoginService {
    func proveJWT(_ attempt: LoginAttempt, by method: StoredLoginMethod, at runtime: PlacementRuntime) async throws
        -> ProvenCaller
    {
        guard !attempt.role.isEmpty else { throw LoginRefusal.missing("role") }
        guard !attempt.jwt.isEmpty else { throw LoginRefusal.missing("jwt") }
        guard let jwt = SignedJWT(attempt.jwt) else {
            throw LoginRefusal.ofStranger("the JWT is malformed or unsigned")
        }
        let definition = method.definition
        let claims: JWTClaims
        let keys = definition.keys + method.fetchedKeys
        do throws(JWTRefusal) {
            claims = try await jwt.verified(by: keys, issuer: definition.issuer, now: core.wallClock())
        } catch {
            throw LoginRefusal.of(error, hasKeys: !keys.isEmpty).by(definition.kind)
        }
        // Only a caller whom the issuer vouches for learns which roles exist.
        guard let (role, generation) = try role(attempt.role, of: method, at: runtime) else {
            throw LoginRefusal("invalid role name: the role could not be found")
        }
        do throws(LoginRefusal) {
            guard role.audiences.contains(where: claims.isMeant(for:)) else {
                throw LoginRefusal("invalid audience (aud) claim: it does not match an audience of the role")
            }
            guard let subject = claims.text("sub") else { throw LoginRefusal("the JWT has no subject (sub) claim") }
            var caller = ProvenCaller(
                role: role, roleGeneration: generation, subject: subject, metadata: [("role", role.name)])
            if definition.kind == .kubernetes {
                try Self.checkServiceAccount(claims, of: &caller)
            } else {
                try Self.checkClaims(claims, of: &caller)
            }
            return caller
        } catch {
            throw error.by(definition.kind)
        }
    }

    private static func checkClaims(_ claims: JWTClaims, of caller: inout ProvenCaller) throws(LoginRefusal) {
        let role = caller.role
        guard role.subjects.isEmpty || role.subjects.hasPattern(for: caller.subject) else {
            throw LoginRefusal("invalid subject (sub) claim")
        }
        for bound in role.claims where !claims.values(bound.name).contains(where: bound.patterns.hasPattern(for:)) {
            throw LoginRefusal("error validating claims: a claim does not match the values that the role binds")
        }
        guard role.amr.allSatisfy(claims.values("amr").has) else {
            throw LoginRefusal("the amr claim lacks an authentication method that the role requires")
        }
        guard role.acr.isEmpty || claims.text("acr").map(role.acr.has) == true else {
            throw LoginRefusal("the acr claim is not an authentication class that the role accepts")
        }
        caller.metadata.append(("subject", printable(caller.subject)))
        guard let name = role.userClaim else { return }
        guard let user = claims.text(name) else { throw LoginRefusal("the JWT lacks the role's user claim") }
        caller.metadata.append(("user", printable(user)))
        caller.subject = "\(user.prefix(128)) (\(caller.subject))"
    }

    private static func checkServiceAccount(_ claims: JWTClaims, of caller: inout ProvenCaller) throws(LoginRefusal) {
        guard let (namespace, name) = claims.serviceAccount else {
            throw LoginRefusal("the JWT is not the token of a service account")
        }
        guard caller.role.namespaces.hasPattern(for: namespace) else { throw LoginRefusal("namespace not authorized") }
        guard caller.role.serviceAccounts.hasPattern(for: name) else {
            throw LoginRefusal("service account name not authorized")
        }
        caller.metadata += [
            ("service_account_name", printable(name)), ("service_account_namespace", printable(namespace)),
            ("service_account_uid", printable(claims.text("/kubernetes.io/serviceaccount/uid") ?? "")),
        ]
    }
}

extension LoginRefusal {
    fileprivate static func of(_ refusal: JWTRefusal, hasKeys: Bool) -> LoginRefusal {
        switch refusal {
        case .criticalHeaders: .ofStranger("\(refusal)")
        case .unknownSigner where !hasKeys: .ofStranger("the login method has no keys yet: its keys must be synced")
        case .unknownSigner: .ofStranger("\(refusal): no key of the login method has signed the JWT")
        case .otherIssuer, .neverExpires, .expired, .notYetValid, .malformedTime: LoginRefusal("\(refusal)")
        }
    }

    /// Vault's method for Kubernetes denies what the others call wrong.
    fileprivate func by(_ kind: LoginMethod.Kind) -> LoginRefusal {
        var refusal = self
        refusal.isDenial = kind == .kubernetes
        return refusal
    }
}

/// Claims are compared as bytes, never by Unicode equivalence.
extension [String] {
    fileprivate func has(_ text: String) -> Bool { contains { NameRules.same($0, text) } }

    fileprivate func hasPattern(for text: String) -> Bool {
        contains { wildcardMatch([UInt8]($0.utf8), [UInt8](text.utf8)) }
    }
}
