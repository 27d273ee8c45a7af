package import KeyModel

/// A change of who may do what, or one of its terms. Times are milliseconds since 1970.
package enum AccessEffect: Hashable, Sendable {
    // Policies
    case policyStored(name: String)
    case policyDeleted(name: String)
    case policyRestored(name: String, backup: String)
    /// The SHA-256 of a policy's text, in hexadecimal digits.
    case policyText(digest: String)
    case policyGeneration(UInt64)
    /// The approvers let the placement take over a looser rule of the directory.
    case ruleAdopted(version: UInt64)
    case maximumStaleness(milliseconds: Int64)
    case servesPlaintext(at: [String])

    // Grants
    case grantCreated(id: String, principal: String, actions: [String])
    case grantRevoked(id: String)
    case grantEnds(at: Int64)
    case grantLabel(name: String, retiringPrincipal: String)
    case grantDelegated
    case grantContext([EffectEntry], isExact: Bool)

    // Limits, where an empty subject stands for the default
    case limitSet(RateLimit.Scope, subject: String, rate: UInt32, burst: UInt32)
    case limitRemoved(RateLimit.Scope, subject: String)

    // Approvers
    case approversSet(required: UInt32, members: [String])
    /// The public key of an approver or a custodian. The digest is its SHA-256 in hexadecimal digits.
    case fingerprint(of: String, digest: String)
    case vote(approves: Bool, request: [UInt8], signer: String, summary: String)

    /// An attempt that has not led to a token.
    case login(Login)

    /// Who has logged in, and how.
    package struct Login: Hashable, Sendable {
        package let kind: String
        package let method: String
        package let subject: String

        package init(kind: String, method: String, subject: String) {
            self.kind = kind
            self.method = method
            self.subject = subject
        }

        var text: String { "login by \(kind) \(method) as \(subject)" }
    }
}

extension AccessEffect: EffectArea {
    var text: String {
        switch self {
        case .policyStored(let name): "policy \(name)"
        case .policyDeleted(let name): "policy \(name) deleted"
        case .policyRestored(let name, let backup): "policy \(name) restored from backup \(backup)"
        case .policyText(let digest): "SHA-256 \(digest)"
        case .policyGeneration(let generation): "generation \(generation)"
        case .ruleAdopted(let version): "rule of version \(version)"
        case .maximumStaleness(let staleness): "maxStaleness \(staleness) ms"
        case .servesPlaintext(let jurisdictions): "servePlaintextAt [\(EffectText.commas(jurisdictions))]"
        case .grantCreated(let id, let principal, let actions):
            "grant:\(id) to \(principal): \(EffectText.commas(actions))"
        case .grantRevoked(let id): "grant:\(id) revoked"
        case .grantEnds(let time): "until \(EffectText.date(time))"
        case .grantLabel(let name, let principal):
            "name \(EffectText.quoted(name)), retiring principal \(EffectText.quoted(principal))"
        case .grantDelegated: "within the issuer's own rights"
        case .grantContext(let entries, let isExact):
            "context \(isExact ? "exactly" : "at least") \(EffectText.list(entries))"
        case .limitSet(let scope, let subject, let rate, let burst):
            "\(Self.limit(of: scope, subject)): \(rate) a second, burst \(burst)"
        case .limitRemoved(let scope, let subject): "\(Self.limit(of: scope, subject)) removed"
        case .approversSet(let required, let members): "approvers: \(required) of [\(EffectText.commas(members))]"
        case .fingerprint(let principal, let digest): "\(EffectText.quoted(principal)) has fingerprint \(digest)"
        case .vote(let approves, let request, let signer, let summary):
            "\(approves ? "approval" : "rejection") of request \(EffectText.hex(request)) by \(signer): \(summary)"
        case .login(let login): login.text
        }
    }

    static let forms: [Form] = fixed([.grantDelegated]) + withValues + RateLimit.Scope.allCases.flatMap(limitForms)

    private static let withValues: [Form] = [
        Form("policy %") { .policyStored(name: $0[0]) },
        Form("policy % deleted") { .policyDeleted(name: $0[0]) },
        Form("policy % restored from backup %") { .policyRestored(name: $0[0], backup: $0[1]) },
        Form("SHA-256 %") { .policyText(digest: $0[0]) },
        Form("generation #") { .policyGeneration($0.number(0)) },
        Form("rule of version #") { .ruleAdopted(version: $0.number(0)) },
        Form("maxStaleness # ms") { .maximumStaleness(milliseconds: $0.number(0)) },
        Form("servePlaintextAt [*]") { .servesPlaintext(at: $0.list(0)) },
        Form("grant:% to *: *") { .grantCreated(id: $0[0], principal: $0[1], actions: $0.list(2)) },
        Form("grant:% revoked") { .grantRevoked(id: $0[0]) },
        Form("until *") { .grantEnds(at: $0.time(0)) },
        Form("name ~, retiring principal ~") { .grantLabel(name: $0.quoted(0), retiringPrincipal: $0.quoted(1)) },
        Form("context * [~]") { .grantContext($0.entries(1), isExact: $0[0] == "exactly") },
        Form("approvers: # of [*]") { .approversSet(required: $0.number(0), members: $0.list(1)) },
        Form("~ has fingerprint %", of: [Action.setApprovers.rawValue, Action.manageBackups.rawValue]) {
            .fingerprint(of: $0.quoted(0), digest: $0[1])
        },
        Form("% of request % by *: ~", ending: .mayBeCut) {
            .vote(approves: $0[0] == "approval", request: $0.bytes(1), signer: $0[2], summary: $0[3])
        },
        Form("login by % % as *") { .login(Login(kind: $0[0], method: $0[1], subject: $0[2])) },
    ]

    private static func limit(of scope: RateLimit.Scope, _ subject: String) -> String {
        subject.isEmpty ? "default limit of a \(scope.storedNoun)" : "limit of \(scope.storedNoun) \(subject)"
    }

    private static func limitForms(of scope: RateLimit.Scope) -> [Form] {
        let named = limit(of: scope, "~")
        return [
            Form("\(limit(of: scope, "")): # a second, burst #") {
                .limitSet(scope, subject: "", rate: $0.number(0), burst: $0.number(1))
            },
            Form("\(limit(of: scope, "")) removed") { _ in .limitRemoved(scope, subject: "") },
            Form("\(named): # a second, burst #") {
                .limitSet(scope, subject: $0[0], rate: $0.number(1), burst: $0.number(2))
            },
            Form("\(named) removed") { .limitRemoved(scope, subject: $0[0]) },
        ]
    }
}
