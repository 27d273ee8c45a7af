import Audit
import Cluster
import KeyCrypto
import KeyModel
package import ServiceCore
import Sovereignty

/// Serves items of one call on an event loop, from memory and without waiting. The protocol has waited for the
/// consistency token, and sends a reply only when its record is durable.
///
/// An item that asks for the same key, version and context as the one before it takes over that item's checks and
/// their time. It still has its own record, and counts for rate limits. So that those checks are current, a batch must
/// not be kept across a wait.
package struct CryptoBatch {
    /// A request that has passed its checks, and its call as they have left it. It is a class because each item looks
    /// at it, and copies of a call are costly.
    private final class Admission<Request> {
        let request: Request
        let call: Call
        let bound: BoundVersion

        init(request: Request, call: Call, bound: BoundVersion) {
            self.request = request
            self.call = call
            self.bound = bound
        }
    }

    private let service: CryptoService
    private let context: RequestContext
    private let lane: CryptoLane
    /// A single item keeps no checks, since no item follows it.
    private let isSingle: Bool
    private var lastEncryption: Admission<EncryptRequest>?
    private var lastDecryption: Admission<DecryptRequest>?

    package init(service: CryptoService, context: RequestContext, lane: CryptoLane, isSingle: Bool = false) {
        self.service = service
        self.context = context
        self.lane = lane
        self.isSingle = isSingle
    }

    package mutating func encrypt(_ request: EncryptRequest) -> AuditedResult<EncryptReply> {
        let shared = lastEncryption.flatMap { request.hasSameChecks(as: $0.request) ? $0 : nil }
        var call = if let shared { shared.call } else { service.core.begin(.encrypt, in: context) }
        let result = Result { () throws(KMSError) -> EncryptReply in
            let bound: BoundVersion
            if let shared {
                try repeatUse(of: shared.bound, bytes: request.plaintext.count, call: &call)
                bound = shared.bound
            } else {
                bound = try service.admit(request, on: lane, call: &call)
                if !isSingle { lastEncryption = Admission(request: request, call: call, bound: bound) }
            }
            return try service.seal(request.plaintext, under: bound, on: lane, call: &call)
        }
        service.core.finish(&call, with: result.failure)
        return AuditedResult(result, of: call)
    }

    package mutating func decrypt(_ request: DecryptRequest) -> AuditedResult<DecryptReply> {
        let shared = lastDecryption.flatMap { request.hasSameChecks(as: $0.request, under: $0.bound) ? $0 : nil }
        var call = if let shared { shared.call } else { service.core.begin(.decrypt, in: context) }
        let result = Result { () throws(KMSError) -> DecryptReply in
            let bound: BoundVersion
            if let shared {
                try repeatUse(of: shared.bound, bytes: request.ciphertext.count, call: &call)
                bound = shared.bound
            } else {
                bound = try service.admit(request, on: lane, call: &call)
                if !isSingle, !bound.isAmbiguous {
                    lastDecryption = Admission(request: request, call: call, bound: bound)
                }
            }
            return try service.open(request, under: bound, on: lane, call: &call)
        }
        service.core.finish(&call, with: result.failure)
        return AuditedResult(result, of: call)
    }

    private func repeatUse(of bound: BoundVersion, bytes: Int, call: inout Call) throws(KMSError) {
        call.record.bytesIn = UInt64(bytes)
        let name = bound.admitted.key.name
        try service.core.throttle(tenant: name.tenant, key: name, now: monotonicNow(), call: &call)
    }
}

extension EncryptRequest {
    fileprivate func hasSameChecks(as other: EncryptRequest) -> Bool {
        version == other.version && NameRules.same(key, other.key) && areSameBytes(context, other.context)
    }
}

extension DecryptRequest {
    /// Both ciphertexts must begin with the header of the admitted version, since the checks depend on it.
    fileprivate func hasSameChecks(as other: DecryptRequest, under bound: BoundVersion) -> Bool {
        let header = bound.associatedData
        return header.isNamed(by: ciphertext) && header.isNamed(by: other.ciphertext)
            && allowsCompromised == other.allowsCompromised && NameRules.same(expectedKey, other.expectedKey)
            && NameRules.same(placement, other.placement) && areSameBytes(context, other.context)
    }
}

/// Swift's `==` takes two Unicode spellings for the same text, but they are two contexts.
private func areSameBytes(_ a: [(key: String, value: String)], _ b: [(key: String, value: String)]) -> Bool {
    a.elementsEqual(b) { NameRules.same($0.key, $1.key) && NameRules.same($0.value, $1.value) }
}
