import Audit
import KeyCrypto
import KeyFormats
package import KeyModel
import KeyReplication
import ServiceCore

/// Finds, describes and releases objects.
extension ObjectService {
    /// The keys that are read under one lock of the view. Encrypt calls wait for that lock.
    private static let keysPerRead = 256

    /// The material of a releasable key, or a public key. It returns only when the call's own record is durable.
    /// `check` lets the protocol refuse the call before anything is opened.
    package func get(
        _ id: String, for caller: ObjectCaller, accepting check: (ManagedObject) throws(KMSError) -> Void = { _ in }
    ) async throws(KMSError) -> (object: ManagedObject, contents: ObjectContents) {
        try await uses.serve([.releaseKey], in: caller.context) { calls in
            let (runtime, object) = try await admit(to: id, for: caller, call: &calls[0]) { object, call in
                try check(object)
                try Self.requireReleasable(object, to: caller, call: &call)
                return object.obstacleToRelease(at: call.time).map { KMSError($0, to: "be fetched") }
            }
            let contents = try await contents(of: object, at: runtime, call: &calls[0])
            return (object, contents)
        }
    }

    /// The object as this replica has it. A secret has no digest. `obstacle` says what the protocol has against the
    /// object at a time. It refuses the call if it remains after a quorum has confirmed this replica.
    package func describe(
        _ id: String, withDigest: Bool = false, for caller: ObjectCaller,
        unless obstacle: (ManagedObject, _ now: Int64) -> KMSError? = { _, _ in nil }
    ) async throws(KMSError) -> ManagedObject {
        try await core.serve(.describeKey, in: caller.context) { call in
            let (runtime, found) = try await admit(to: id, for: caller, call: &call) { obstacle($0, $1.time) }
            var object = found
            object.isFresh = isFresh(object, in: runtime.view)
            if withDigest, showsDigest(of: object, to: caller, call: call) {
                object.digest = try await digest(of: object, at: runtime)
            }
            return object
        }
    }

    /// The matches that the caller may list, as a quorum confirms them. Only a match by Name is served without one.
    package func locate(_ query: ObjectQuery, for caller: ObjectCaller) async throws(KMSError) -> LocatedObjects {
        try await core.serve(.listKeys, in: caller.context) { call in
            let runtime = try await enter(for: caller, call: &call)
            var isConfirmed = false
            var found = LocatedObjects()
            if query.name != nil {
                isConfirmed = await core.tryQuorumRead(of: runtime.group, in: caller.context)
                found = try await search(query, for: caller, at: runtime)
            }
            if !isConfirmed, found.total == 0 {
                try await core.quorumRead(of: runtime, in: caller.context)
                found = try await search(query, for: caller, at: runtime)
            }
            // Each key is decided by itself. A caller who may see none is refused, whether or not any exist.
            let tenant = AccessTarget(placement: caller.placement, tenant: caller.tenant)
            if found.total == 0 { try core.authorize(tenant, call: &call) }
            call.record.decision = .allow
            return found
        }
    }

    private func search(
        _ query: ObjectQuery, for caller: ObjectCaller, at runtime: PlacementRuntime
    ) async throws(KMSError) -> LocatedObjects {
        let view = runtime.view
        let visibility = core.access.visibility(of: runtime, by: .listKeys, in: caller.context)
        let now = core.wallClock()
        var found = LocatedObjects()
        func add(_ entry: KeyEntry) {
            guard entry.key.isPresentObject, visibility.shows(entry.target) else { return }
            for var object in ManagedObject.all(of: entry.key.settled(at: now)) {
                if query.readsFreshness { object.isFresh = isFresh(object, in: view) }
                guard query.accepts(object) else { continue }
                if found.total >= query.offset, found.ids.count < query.limit { found.ids.append(object.id) }
                found.total += 1
            }
        }
        if let name = query.name {
            if let entry = view.holder(of: ObjectName(name, of: caller.tenant)).flatMap({ view.key($0) }) { add(entry) }
            return found
        }
        var last: Key?
        while query.countsAll || found.ids.count < query.limit || found.total < 2 {
            let page = view.objects(of: caller.tenant, after: last, limit: Self.keysPerRead)
            for entry in page { add(entry) }
            guard page.count == Self.keysPerRead else { break }
            last = page.last?.key
            guard !Task.isCancelled, caller.context.deadline > .now else { throw .abandoned }
            await Task.yield()
        }
        return found
    }

    /// Nil for a public key, because nothing records who has fetched that. Other holders report their releases later.
    private func isFresh(_ object: ManagedObject, in view: KeyView) -> Bool? {
        guard object.kind != .publicKey else { return nil }
        guard object.key.isReleasable else { return true }
        // A release leaves the tracker after it has reached the view, so this order misses none.
        let unreported = core.usage.peek(object.key.id, in: object.key.placement)?.lastReleases ?? [:]
        return unreported.isEmpty && view.usage(of: object.key.id)?.releases.isEmpty ?? true
    }

    private static func requireReleasable(
        _ object: ManagedObject, to caller: ObjectCaller, call: inout Call
    ) throws(KMSError) {
        guard object.kind != .publicKey else { return }
        guard object.kind != .privateKey else { throw call.deny(by: "custody", privateKeyStays) }
        guard object.key.isReleasable, object.key.algorithm.isRaw else {
            throw call.deny(by: "custody", "the key is not releasable, so it never leaves Claviger")
        }
        guard caller.receivesMaterial else {
            throw call.deny(by: "custody", "the caller's binding is not releasable, so it gets no secret material")
        }
    }

    /// A program that has a key may encrypt with its hash. So if a key can be outside Claviger, only a caller who could
    /// fetch it now gets its digest.
    private func showsDigest(of object: ManagedObject, to caller: ObjectCaller, call: Call) -> Bool {
        guard object.key.isReleasable || object.key.isImported else { return true }
        // The copy keeps these decisions out of the call's record.
        var probe = call
        do {
            try Self.requireReleasable(object, to: caller, call: &probe)
            try core.authorize(AccessTarget(object.key), as: .releaseKey, call: &probe)
            return object.obstacleToRelease(at: call.time) == nil
        } catch {
            return false
        }
    }

    /// A secret has none, because a password could be guessed from it. A disabled key is not opened.
    private func digest(of object: ManagedObject, at runtime: PlacementRuntime) async throws(KMSError) -> [UInt8]? {
        let key = object.key
        guard object.kind != .secret, key.isEnabled,
            let version = key.primaryVersion, version.wrapped != nil
        else { return nil }
        let secret = try core.materials.secret(of: version, in: key, at: runtime, now: monotonicNow())
        return try await WorkerPool.operations.run(for: key.name) { _ in
            switch object.kind {
            case .publicKey: try sha256(of: key.algorithm.keyType.rsaPublicKey(of: secret))
            case .privateKey: try PrivateKeyInfo.digestOfRSAPrivateKey(in: secret)
            case .symmetricKey, .secret: try secret.withUnsafeBytes { try SHA256Digest.hash(contentsOf: $0) }
            }
        }
    }

    private func contents(
        of object: ManagedObject, at runtime: PlacementRuntime, call: inout Call
    ) async throws(KMSError) -> ObjectContents {
        let key = object.key
        let now = monotonicNow()
        try core.throttle(tenant: key.tenant, key: key.name, now: now, call: &call)
        guard let version = key.primaryVersion else { throw KMSError(.corruption, "the key has no primary version") }
        call.record.keyVersion = version.number.rawValue
        let secret = try core.materials.secret(of: version, in: key, at: runtime, now: now)
        guard object.kind == .publicKey else {
            call.record.bytesOut = UInt64(secret.count)
            call.record.effect = .read(.shown(.keyMaterial))
            core.usage.noteRelease(of: key, to: call.context.principal, at: call.time)
            return .material(secret.revealed())
        }
        let type = key.algorithm.keyType
        return try await WorkerPool.operations.run(for: key.name) { _ in
            try .publicKey(
                pkcs1: type.rsaPublicKey(of: secret),
                subjectPublicKeyInfo: type.privateKey(secret).publicKey().encoded())
        }
    }
}

extension ObjectQuery {
    /// The index finds a key, whose two halves have different Names.
    fileprivate func accepts(_ object: ManagedObject) -> Bool {
        let hasName = name == nil || object.attributes.contains { $0.isObjectName && $0.value == name }
        return hasName && matches(object)
    }
}
