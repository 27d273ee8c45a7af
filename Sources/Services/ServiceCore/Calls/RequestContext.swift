import Bytes
import Cluster
package import KeyModel
package import TraceContext

/// Who asks, through which protocol (`door`), and until when. A value that is passed down.
package struct RequestContext: Sendable {
    /// The caller's name for the call, or one that begins with `ownMark`.
    package var requestID: String
    /// The caller's trace, for records and log lines. No decision depends on it.
    package var traceParent: TraceParent?
    /// The SPIFFE id of the caller.
    package var principal: String
    package var authentication: Authentication
    /// The names of the only policies that may allow a call; nil for all. Every policy may forbid it. A narrowed caller
    /// has no grants and no roles.
    package var narrowing: [String]?
    /// The jurisdiction that the authority of the caller's certificate is confined to, if any.
    package var jurisdiction: String?
    package var source: String
    package var door: String
    /// Monotonic nanoseconds at which the call arrived.
    package var receivedAt: UInt64
    package var deadline: ContinuousClock.Instant
    /// What the caller has seen already: the answer may not be older.
    package var token: ConsistencyToken?
    /// What is known of the state that the call is answered from.
    package var confirmation = ReadConfirmation.local
    /// The caller only asks whether the call would work. It changes nothing, and counts as no use of a key.
    package var isDryRun = false
    /// The aliases that a protocol has resolved before it called the service, by the ids of their keys.
    package var resolvedAliases: [KeyID: String]?

    /// Names that nodes give begin with it, and no caller may use it (`RequestID`): whoever reads a record sees who
    /// chose the name.
    package static let ownMark: Character = "#"

    /// A name that this node gives.
    package static func ownID(_ name: String) -> String { "\(ownMark)\(name)" }

    package init(
        requestID: String, principal: String, authentication: Authentication = .clientCertificate, source: String,
        door: String, receivedAt: UInt64, deadline: ContinuousClock.Instant, token: ConsistencyToken? = nil,
        jurisdiction: String? = nil, traceParent: TraceParent? = nil
    ) {
        self.requestID = requestID
        self.traceParent = traceParent
        self.principal = principal
        self.authentication = authentication
        self.jurisdiction = jurisdiction
        self.source = source
        self.door = door
        self.receivedAt = receivedAt
        self.deadline = deadline
        self.token = token
    }

    /// The caller's question to the policies.
    package func request(_ action: Action, on target: AccessTarget, context: [ContextEntry] = []) -> AccessRequest {
        var request = AccessRequest(
            principal: principal, action: action, target: target, context: context, narrowing: narrowing)
        request.isForeign = foreignCaller != nil
        return request
    }

    /// Nil unless a partner's authority has vouched for the caller.
    package var foreignCaller: ForeignCaller? {
        if case .partnerCertificate(let caller) = authentication { caller } else { nil }
    }

    /// Whether the caller can be an operator, an approver or a custodian.
    var canHaveRoles: Bool { narrowing == nil && foreignCaller == nil }

    /// What is left of the caller's time, at least a millisecond.
    package var remaining: Duration { max(.milliseconds(1), deadline - .now) }
}

/// How a caller has proved who it is.
package enum Authentication: Hashable, Sendable {
    case clientCertificate
    /// A certificate of another trust domain, which counts in the placements that know its authority as a partner's.
    indirect case partnerCertificate(ForeignCaller)
    /// A request that is signed with a credential, which counts in its own placement only.
    indirect case accessKey(id: String, placement: PlacementName)
    /// A token of the Vault API, which counts in its own placement only.
    indirect case token(accessor: String, placement: PlacementName)
    /// A login, which counts in the placement of its method only.
    indirect case login(method: String, placement: PlacementName)
    /// A certificate at a KMIP port, which counts in the placement of its binding only.
    indirect case binding(name: String, placement: PlacementName)
    /// The node acts without a caller.
    case ownStep

    /// What audit records say.
    package var text: String {
        switch self {
        case .clientCertificate: "mtls"
        case .partnerCertificate(let caller): "partner:\(caller.trustDomain)"
        case .accessKey(let id, _): "sigv4:\(id)"
        case .token(let accessor, _): "token:\(accessor)"
        case .login(let method, _): "login:\(method)"
        case .binding(let name, _): "binding:\(name)"
        case .ownStep: ""
        }
    }

    /// The only placement in which the proof counts; nil if it names none.
    var placement: PlacementName? {
        switch self {
        case .accessKey(_, let placement), .token(_, let placement), .login(_, let placement): placement
        case .binding(_, let placement): placement
        case .clientCertificate, .partnerCertificate, .ownStep: nil
        }
    }
}

/// Whether what a node does not find may exist all the same: a moment ago another holder may have made it.
package enum ReadConfirmation: Hashable, Sendable {
    /// As it is here: fresh enough to serve what it has, not to say what there is not.
    case local
    /// A quorum was asked after the call came in: what is not here is nowhere.
    case confirmed
    /// No quorum answered in time.
    case unconfirmed
}

/// Where a write stands in its group's log. Opaque to callers: 17 bytes, format, group, index.
package struct ConsistencyToken: Hashable, Sendable {
    package var group: UInt64
    package var index: UInt64

    package init(group: UInt64, index: UInt64) {
        self.group = group
        self.index = index
    }

    package var encoded: [UInt8] { [1] + [UInt8](bigEndian: group) + [UInt8](bigEndian: index) }

    /// Nil for no token; throws `invalidRequest` for bytes that no node gave out.
    package static func decode(_ bytes: [UInt8]) throws(KMSError) -> ConsistencyToken? {
        if bytes.isEmpty { return nil }
        guard bytes.count == 17, bytes[0] == 1 else {
            throw KMSError(.invalidRequest, "the consistency token is malformed")
        }
        return ConsistencyToken(group: bytes.bigEndian(at: 1), index: bytes.bigEndian(at: 9))
    }
}

/// A write's result and where it stands.
package struct Written<Value: Sendable>: Sendable {
    package var value: Value
    package var token: ConsistencyToken

    package init(_ value: Value, token: ConsistencyToken) {
        self.value = value
        self.token = token
    }
}

/// Nanoseconds of the monotonic clock by which all services and protocols measure time.
package func monotonicNow() -> UInt64 { monotonicNanoseconds() }
