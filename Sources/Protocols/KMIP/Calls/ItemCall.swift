import AccessOperations
import KeyCrypto
import KeyModel
import KeyOperations
import ServiceCore
import Synchronization
import TTLV

/// One batch item on its way to the service. It calls one method of the service, which authorizes the caller and writes
/// the item's audit record. Only a template that the item names takes further calls.
final class ItemCall: Sendable {
    /// What an item has produced.
    struct Answer: Sendable {
        let payload: [TTLVItem]
        /// False for a Locate that has not matched exactly one object.
        var isUnambiguous = true
    }

    /// What the items of one message share.
    struct Setting: Sendable {
        let objects: ObjectService
        let bindings: BindingService
        let server: ServerDescription
        let caller: KMIPCaller
        let version: KMIPVersion
        /// Seconds since 1970.
        let now: Int64
    }

    /// Finding the primes of a large RSA key can take longer than other calls may.
    private static let pairTimeout = Duration.seconds(120)
    /// The bytes of a Unique Identifier in an answer.
    private static let identifierSize = 48
    /// The most bytes of a secret. Locked memory is scarce, so more than these are never copied into it.
    private static let maximumMaterial = 4096

    private let item: RequestMessage.Item
    private let setting: Setting
    private let identifiers: BatchIdentifiers
    /// The bytes that are left in the response.
    private let room: Int
    /// The service and the runner know only `KMSError`, which has no Result Reason.
    private let ownFailure = Mutex<KMIPFailure?>(nil)

    private var objects: ObjectService { setting.objects }
    private var version: KMIPVersion { setting.version }

    init(_ item: RequestMessage.Item, in setting: Setting, after identifiers: BatchIdentifiers, room: Int) {
        self.item = item
        self.setting = setting
        self.identifiers = identifiers
        self.room = room
    }

    func answer(in context: RequestContext) async throws(KMSError) -> Answer {
        do {
            return try await perform(
                OperationRequest(withTemplates(in: context), in: version, now: setting.now), in: context)
        } catch {
            throw recordable(error)
        }
    }

    /// What the client is told of the error with which the call has ended.
    func failure(for error: KMSError) -> KMIPFailure {
        guard let own = ownFailure.withLock({ $0 }), own.message == error.message else { return KMIPFailure(error) }
        return own
    }

    private func recordable(_ error: any Error) -> KMSError {
        if let error = error as? KMSError { return error }
        let failure = KMIPFailure(error)
        ownFailure.withLock { $0 = failure }
        return failure.recorded
    }

    /// Runs a check of the protocol inside a call of the service, so that only an authorized caller learns its result.
    private func checking<Value>(_ check: () throws -> Value) throws(KMSError) -> Value {
        do {
            return try check()
        } catch {
            throw recordable(error)
        }
    }

    private func objectID() throws -> String {
        try identifiers.resolve(item.payload.optional(.uniqueIdentifier), in: version)
    }

    private func objectCaller(in context: RequestContext) -> ObjectCaller {
        ObjectCaller(
            placement: setting.caller.placement, tenant: setting.caller.tenant,
            receivesMaterial: setting.caller.isReleasable, context: context)
    }

    /// The item with the attributes of the templates that it names.
    private func withTemplates(in context: RequestContext) async throws -> RequestMessage.Item {
        let makers: [KMIPOperation] = [.create, .createKeyPair, .register, .rekey]
        guard version < .v20, makers.contains(where: { $0.rawValue == item.operation }) else { return item }
        let caller = objectCaller(in: context)
        var expanded = item
        expanded.payload = try await StoredTemplate.expand(item.payload, in: version) { name in
            if let id = try await objects.locate(ObjectQuery(name: Array(name.utf8)), for: caller).ids.first {
                let found = try await object(id.uuid, fitFor: UseRequest(), for: caller)
                if let template = try StoredTemplate(found, in: version) { return template }
            }
            throw KMIPFailure(.itemNotFound, "no template has this Name: register one, or send its attributes")
        }
        return expanded
    }

    // MARK: Operations

    private func perform(_ request: OperationRequest, in context: RequestContext) async throws -> Answer {
        let caller = objectCaller(in: context)
        let payload: [TTLVItem]
        switch request.kind {
        case .make(let object): payload = try await make(object, in: context)
        case .rekey(let rekey):
            let made = try await objects.replace(objectID(), for: caller, among: receivers) {
                object, id throws(KMSError) in
                try checking { try rekey.replacement(of: object, id: id, for: setting.caller) }
            }
            payload = [made.identifier]
        case .check(let use): payload = [try await object(objectID(), fitFor: use, for: caller).identifier]
        case .obtainLease: payload = try await lease(for: caller)
        case .locate(let search): return try await locate(search, for: caller)
        case .get(let get):
            let (object, contents) = try await objects.get(objectID(), for: caller) { object throws(KMSError) in
                _ = try checking { try get.format(of: object) }
            }
            payload = try get.answer(with: object, contents)
        case .getAttributes(let names): payload = try await attributes(names, for: caller)
        case .getAttributeList: payload = try await attributeList(for: caller)
        case .changeAttribute(let change): payload = try await apply(change, for: caller)
        case .activate: payload = [try await objects.activate(objectID(), for: caller).identifier]
        case .revoke(let isCompromised, let reason, let revocation):
            let object = try await objects.revoke(
                objectID(), isCompromised: isCompromised, reason: reason, keeping: revocation, for: caller)
            payload = [object.identifier]
        case .destroy:
            let protects = setting.caller.protectsPrivateKeys
            payload = [try await objects.destroy(objectID(), protectingPrivateKeys: protects, for: caller).identifier]
        case .encrypt(let request):
            let (object, ciphertext) = try await objects.encrypt(
                with: objectID(), naming: request.given?.cipher, for: caller, input: reader(request))
            payload = [object.identifier] + CipherRequest.answer(with: ciphertext, in: version)
        case .decrypt(let request):
            let (object, plaintext) = try await objects.decrypt(
                with: objectID(), naming: request.given?.cipher, for: caller, input: reader(request))
            payload = [object.identifier, .bytes(.data, plaintext)]
        case .sign(let request):
            let (object, signature) = try await objects.sign(with: objectID(), for: caller, input: reader(request))
            payload = [object.identifier, .bytes(.signatureData, signature)]
        case .query(let functions): payload = setting.server.answer(to: functions, in: version)
        case .discoverVersions(let offered): payload = setting.server.versions(among: offered)
        }
        return Answer(payload: payload)
    }

    private func receivers(at runtime: PlacementRuntime) throws(KMSError) -> [String] {
        try setting.bindings.receivers(in: setting.caller.tenant, at: runtime)
    }

    private func reader<Input>(_ request: Parameterized<Input>) -> (ManagedObject) throws(KMSError) -> Input {
        { object throws(KMSError) in try self.checking { try request.input(for: object) } }
    }

    private func object(_ id: String, fitFor use: UseRequest, for caller: ObjectCaller) async throws -> ManagedObject {
        try await objects.describe(id, for: caller) { object, now in
            use.obstacle(in: object, at: now).map(recordable)
        }
    }

    private func lease(for caller: ObjectCaller) async throws -> [TTLVItem] {
        let object = try await object(objectID(), fitFor: UseRequest(), for: caller)
        let seconds = UseRequest.lease(of: object, at: setting.now * 1000)
        return [
            object.identifier, TTLVItem(.leaseTime, .interval(seconds)),
            .dateTime(.lastChangeDate, object.changedAt / 1000),
        ]
    }

    private func make(_ request: NewObject, in context: RequestContext) async throws -> [TTLVItem] {
        let caller = objectCaller(in: context)
        switch request {
        case .key(let bits, let template):
            let settings = template.settings(defaultMask: [.encrypt, .decrypt], for: setting.caller)
            let object = try await objects.createKey(bits: bits, settings, for: caller)
            return [.enumeration(object.objectType), object.identifier]
        case .registeredKey(let material, let template):
            let settings = template.settings(defaultMask: [.encrypt, .decrypt], for: setting.caller)
            return [try await objects.registerKey(secret(material), settings, for: caller).identifier]
        case .registeredSecret(let material, let format, let template):
            let settings = template.settings(defaultMask: [], for: setting.caller)
            return [
                try await objects.registerSecret(secret(material), format: format, settings, for: caller).identifier
            ]
        case .pair(let bits, let privateHalf, let publicHalf):
            var patient = context
            patient.deadline = .now + Self.pairTimeout
            // PyKMIP's client asks for no mask at all, and such a pair signs.
            let main = privateHalf.settings(
                defaultMask: publicHalf.usageMask.map(Self.counterpart) ?? .sign, for: setting.caller)
            let half = publicHalf.settings(defaultMask: Self.counterpart(of: main.usageMask), for: setting.caller)
            let object = try await objects.createPair(
                bits: bits, private: main, public: half, for: objectCaller(in: patient))
            let publicID = object.link.map { [TTLVItem.text(.publicKeyUniqueIdentifier, $0.uuid)] } ?? []
            return [.text(.privateKeyUniqueIdentifier, object.id.uuid)] + publicID
        }
    }

    /// The mask for a half of a pair whose template has none.
    private static func counterpart(of mask: UsageMask) -> UsageMask {
        let opposites: [(use: UsageMask, opposite: UsageMask)] = [
            (.sign, .verify), (.verify, .sign), (.encrypt, .decrypt), (.decrypt, .encrypt),
        ]
        return UsageMask(opposites.filter { mask.contains($0.use) }.map(\.opposite))
    }

    private func secret(_ material: [UInt8]) throws -> SharedSecret {
        guard !material.isEmpty, material.count <= Self.maximumMaterial else {
            throw KMIPFailure(.invalidField, "Key Material must have 1 to \(Self.maximumMaterial) bytes")
        }
        do {
            return try SharedSecret(copying: material)
        } catch {
            throw KMSError(fromCrypto: error)
        }
    }

    private func locate(_ search: LocateRequest, for caller: ObjectCaller) async throws -> Answer {
        // One identifier more than fits makes the answer too large. A list that is cut silently would hide objects.
        let found = try await objects.locate(search.query(limit: room / Self.identifierSize + 1), for: caller)
        let total: [TTLVItem] = search.countsAll ? [.integer(.locatedItems, Int32(clamping: found.total))] : []
        return Answer(
            payload: total + found.ids.map { .text(.uniqueIdentifier, $0.uuid) }, isUnambiguous: found.total == 1)
    }

    private func attributes(_ names: [AttributeName], for caller: ObjectCaller) async throws -> [TTLVItem] {
        let withDigest = names.isEmpty ? ManagedObject.listsDigest(in: version) : names.contains { $0.tag == .digest }
        let object = try await objects.describe(objectID(), withDigest: withDigest, for: caller)
        let hasNoID = try item.payload.optional(.uniqueIdentifier) == nil
        let found =
            names.isEmpty
            ? object.listedAttributes(in: version, throughPlaceholder: hasNoID)
            : names.flatMap { object.instances(of: $0, in: version) }
        let items = found.map { $0.item(in: version) }
        return [object.identifier] + (version < .v20 ? items : [TTLVItem(.attributes, .structure(items))])
    }

    private func attributeList(for caller: ObjectCaller) async throws -> [TTLVItem] {
        let object = try await objects.describe(
            objectID(), withDigest: ManagedObject.listsDigest(in: version), for: caller)
        return [object.identifier] + object.attributeNames(in: version).map { $0.reference(in: version) }
    }

    private func apply(_ change: AttributeChange, for caller: ObjectCaller) async throws -> [TTLVItem] {
        let object: ManagedObject
        let changed: Attribute?
        if let (kind, date) = change.date {
            object = try await set(kind, to: date, by: change, for: caller)
            changed = date
        } else {
            (object, changed) = try await objects.changeAttributes(of: objectID(), for: caller) {
                object, attributes throws(KMSError) in
                try checking { try change.apply(to: &attributes, of: object) }
            }
        }
        // Synology's client stops unless the answer repeats the attribute. KMIP 2.0 has no field for it.
        guard let changed, version < .v20 else { return [object.identifier] }
        return [object.identifier, changed.item(in: version)]
    }

    private func set(
        _ kind: ObjectDates.Kind, to date: Attribute, by change: AttributeChange, for caller: ObjectCaller
    ) async throws -> ManagedObject {
        func accept(_ object: ManagedObject) throws(KMSError) {
            guard kind != .activation || object.state == .preActive else {
                throw KMSError(.permissionDenied, "only a pre-active object accepts an Activation Date")
            }
            try checking { try change.requireRoom(in: object) }
        }
        if try date.activates(at: setting.now) {
            return try await objects.activate(objectID(), for: caller, accepting: accept)
        }
        return try await objects.setDate(kind, to: date.milliseconds(), of: objectID(), for: caller, accepting: accept)
    }
}
