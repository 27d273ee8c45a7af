package import KeyModel

/// The circumstances of a call, whatever it does.
package enum CallEffect: Hashable, Sendable {
    /// The approvals that a refused call waits for.
    package enum Wait: Hashable, Sendable {
        case request([UInt8], approvals: Int, required: UInt64)
        case recovery(approvals: Int, required: Int)
    }

    /// What became of the end of an effect that was too long for its record.
    package enum Cut: Hashable, Sendable {
        /// The whole effect follows as a detail.
        case continued
        case dropped(bytesInAll: Int)
    }

    case dryRun
    case retry
    /// The caller has named the key by another name. `noun` says of what kind.
    case through(noun: String, name: String)
    case throttled(RateLimit.Scope, rate: UInt32)
    /// A protocol has refused the request before any service saw it.
    case refused(operation: String)
    case batchRefused(operation: String, afterItems: Int)
    /// The record stands for so many equal calls. `since` is in milliseconds since 1970.
    case repeated(times: UInt64, since: Int64)
    /// The caller's own words, which no clause may follow.
    case reason(String)
    /// With `leadsIn`, a colon and the change that waits follow.
    case awaiting(Wait, leadsIn: Bool)
    case approved(request: [UInt8], by: [String])
    /// The holder has read the change back from its log.
    case approvalUnknown
    case generationAndApprovalUnknown
    /// The log entry had no room for the notes, and a holder of 0.2 has copied its record.
    case notesLeftOut
    case cut(Cut)
}

extension CallEffect: EffectArea {
    var text: String {
        switch self {
        case .dryRun: "dry run"
        case .retry: "retry of a change that was made before"
        case .through(let noun, let name): "through \(noun) \(name)"
        case .throttled(let scope, let rate): "refused by the \(scope.storedNoun)'s limit of \(rate) calls a second"
        case .refused(let operation): "\(operation) refused"
        case .batchRefused(let operation, let items):
            "\(operation) refused after \(items) items, whose results were not sent"
        case .repeated(let times, let since): "repeated \(times) times since \(EffectText.date(since))"
        case .reason(let reason): "reason: \(reason)"
        case .awaiting(let wait, let leadsIn): wait.text + (leadsIn ? ": " : "")
        case .approved(let request, let approvers):
            "approved in request \(EffectText.hex(request)) by [\(EffectText.commas(approvers))]"
        case .approvalUnknown: "approval, if any, not known at this holder"
        case .generationAndApprovalUnknown: "generation and approval, if any, not known at this holder"
        case .notesLeftOut: "the rest is too long for this record"
        case .cut(.continued): " [continued in audit.detail]"
        case .cut(.dropped(let bytes)): " [cut; \(bytes) bytes in all]"
        }
    }

    static let forms: [Form] =
        fixed([.dryRun, .retry, .approvalUnknown, .generationAndApprovalUnknown, .notesLeftOut]) + waits(leadsIn: true)
        + waits(leadsIn: false) + withValues

    private static let withValues: [Form] = [
        Form("reason: ~", ending: .mayBeCut) { .reason($0[0]) },
        Form("through % *") { .through(noun: $0[0], name: $0[1]) },
        Form("refused by the *'s limit of # calls a second") { fields in
            RateLimit.Scope(storedNoun: fields[0]).map { .throttled($0, rate: fields.number(1)) }
        },
        Form("repeated # times since *") { .repeated(times: $0.number(0), since: $0.time(1)) },
        Form("approved in request % by [*]") { .approved(request: $0.bytes(0), by: $0.list(1)) },
        Form("* refused after # items, whose results were not sent") {
            .batchRefused(operation: $0[0], afterItems: $0.number(1))
        },
        Form("* refused") { .refused(operation: $0[0]) },
    ]

    private static func waits(leadsIn: Bool) -> [Form] {
        let approvals = "has # of # approvals" + (leadsIn ? ": " : "")
        let ending: ClauseEnding = leadsIn ? .leadsIn : .whole
        let request = Form("request % \(approvals)", ending: ending) {
            .awaiting(.request($0.bytes(0), approvals: $0.number(1), required: $0.number(2)), leadsIn: leadsIn)
        }
        let recovery = Form("the recovery \(approvals)", ending: ending) {
            .awaiting(.recovery(approvals: $0.number(0), required: $0.number(1)), leadsIn: leadsIn)
        }
        return [request, recovery]
    }
}

extension CallEffect.Wait {
    fileprivate var text: String {
        switch self {
        case .request(let id, let approvals, let required):
            "request \(EffectText.hex(id)) has \(approvals) of \(required) approvals"
        case .recovery(let approvals, let required): "the recovery has \(approvals) of \(required) approvals"
        }
    }
}

extension RateLimit.Scope {
    /// What records call the subject of such a limit.
    var storedNoun: String { self == .flagged ? "flagged principal" : rawValue }

    init?(storedNoun: String) {
        guard let scope = Self.allCases.first(where: { $0.storedNoun == storedNoun }) else { return nil }
        self = scope
    }
}
