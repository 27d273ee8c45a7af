import WebTokens

/// A caller who has proved nothing gets a refusal that follows from its request alone, so it is the same whether or not
/// the tenant, the method and the role exist.
extension LoginAttempt {
    private static let noMethod = "or the namespace has no such login method"

    /// The answer to this attempt, which keeps the real cause for the node's operators.
    func concealing(_ refusal: LoginRefusal) -> LoginRefusal {
        guard refusal.isOfStranger else { return refusal }
        var answer = refusalOfStranger
        answer.cause = refusal.cause
        return answer
    }

    private var refusalOfStranger: LoginRefusal {
        if !roleID.isEmpty, !secretID.isEmpty { return LoginRefusal("invalid role or secret ID, \(Self.noMethod)") }
        if !jwt.isEmpty { return refusalOfJWT }
        if !roleID.isEmpty || !secretID.isEmpty {
            return Self.malformed("missing \(roleID.isEmpty ? "role_id" : "secret_id")")
        }
        guard certificate != nil else {
            return Self.malformed(
                "missing role_id and secret_id, or missing jwt; without them a client certificate must be supplied, on "
                    + "a connection to the node itself")
        }
        return LoginRefusal(
            "invalid certificate: no such role names the identity of the client certificate, the placement does not "
                + "accept that certificate, \(Self.noMethod)")
    }

    private var refusalOfJWT: LoginRefusal {
        guard !role.isEmpty else { return Self.malformed("missing role") }
        guard let token = SignedJWT(jwt) else { return Self.malformed("the JWT is malformed or unsigned") }
        var refusal =
            token.hasCriticalHeaders
            ? Self.malformed(JWTRefusal.criticalHeaders.description)
            : LoginRefusal(
                "error verifying token signature: no key of the login method has signed the JWT, the method has no "
                    + "keys yet and must be synced, \(Self.noMethod)")
        // The token's form stands in for the kind of the method, on which Vault's status depends.
        refusal.isDenial = token.claimsServiceAccount
        return refusal
    }

    private static func malformed(_ message: String) -> LoginRefusal {
        var refusal = LoginRefusal(message)
        refusal.dependsOnRows = false
        return refusal
    }
}
