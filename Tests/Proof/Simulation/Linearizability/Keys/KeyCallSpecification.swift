package import KeyModel

/// The keys of the federation as one copy would keep them: written down once more, in as few words as they take, so
/// that a mistake in `KeyStateMachine` is not also one here. A test holds the two together.
///
/// Not in it: placements, tenants' keys and epochs, whose refusals a history has to be kept free of or, for tenants'
/// keys, allowed by `materialMayBeRefused`; and that idempotency records are forgotten after a day or 10,000 others.
package struct KeyCallSpecification: SequentialSpecification {
    /// The keys that the requests are about, and what became of requests that may come again.
    package struct State: Hashable, Sendable {
        package internal(set) var keys: [KeyName: KeyFacts] = [:]
        var answered: [Repetition: Record] = [:]
    }

    /// What requests share: a key, or in one group an idempotency key that was used more than once.
    package enum Object: Hashable, Sendable {
        case key(KeyName)
        case repetition(Repetition)
    }

    /// An idempotency key: one placement's, and one caller's.
    package struct Repetition: Hashable, Sendable {
        let placement: PlacementName
        let principal: String
        let key: [UInt8]
    }

    struct Record: Hashable, Sendable {
        var digest: [UInt8]
        var answer: KeyAnswer
    }

    package let initialState: State
    /// Whether creating and rotating may also be refused because the tenant's key or its epoch changed meanwhile.
    private let materialMayBeRefused: Bool
    /// The rest need not be remembered, and would make every state large. Only ever looked into.
    private let repeated: Set<Repetition>

    /// For the given requests, all of one history, which begins with `keys`.
    package init(
        for requests: some Sequence<KeyRequest>, keys: [KeyName: KeyFacts] = [:], materialMayBeRefused: Bool = false
    ) {
        initialState = State(keys: keys)
        var once: Set<Repetition> = []
        var repeated: Set<Repetition> = []
        for request in requests {
            guard let name = Self.repetition(request), !once.insert(name).inserted else { continue }
            repeated.insert(name)
        }
        self.repeated = repeated
        self.materialMayBeRefused = materialMayBeRefused
    }

    package func objects(of request: KeyRequest) -> [Object] {
        [.key(request.key)] + (remembered(request).map { [.repetition($0)] } ?? [])
    }

    /// A refusal changes no key; it is remembered where the request may come again.
    package func isReading(_ request: KeyRequest, answered answer: KeyAnswer?) -> Bool {
        if case .refused = answer { return remembered(request) == nil }
        return request.isReading
    }

    /// Who asks, and by which idempotency key, makes no difference to what is asked once; nor does the order of tags.
    package func canonical(_ request: KeyRequest) -> KeyRequest {
        var action = request.action
        if case .setTags(let tags) = action { action = .setTags(tags.sorted()) }
        guard remembered(request) != nil else { return KeyRequest(action, of: request.key) }
        return KeyRequest(action, of: request.key, principal: request.principal, idempotency: request.idempotency)
    }

    package func perform(_ request: KeyRequest, on state: inout State) -> KeyAnswer {
        guard let name = remembered(request), let digest = request.idempotency?.requestDigest else {
            return answer(request, on: &state.keys[request.key])
        }
        if let record = state.answered[name] {
            return record.digest == digest ? record.answer : .refused(.invalidRequest)
        }
        let answer = answer(request, on: &state.keys[request.key])
        state.answered[name] = Record(digest: digest, answer: answer)
        return answer
    }

    /// Refusals for reasons that are not in the state.
    package func alternative(to request: KeyRequest, answered answer: KeyAnswer, in state: State) -> State? {
        guard materialMayBeRefused, answer == .refused(.generationConflict) || answer == .refused(.invalidKeyState)
        else { return nil }
        switch request.action {
        case .create, .rotate: break
        case .activate, .disable, .enable, .setTags, .changeTags, .describe, .encrypt, .decrypt: return nil
        }
        let name = remembered(request)
        if let name, state.answered[name] != nil { return nil }
        // The material is looked at last: only what would have changed the key is refused for it.
        var next = state
        _ = self.answer(request, on: &next.keys[request.key])
        guard next.keys != state.keys else { return nil }
        next.keys = state.keys
        if let name, let digest = request.idempotency?.requestDigest {
            next.answered[name] = Record(digest: digest, answer: answer)
        }
        return next
    }

    /// Generations never fall, nor do primary versions. An answer that is remembered may be as old as it likes.
    package func mayAnswer(_ answer: KeyAnswer, to request: KeyRequest, from state: State) -> Bool {
        guard let key = state.keys[request.key], remembered(request) == nil else { return true }
        return switch answer {
        case .key(let facts): facts.generation >= key.generation
        case .encrypted(_, let number): number >= key.primary
        case .decrypted, .refused: true
        }
    }

    private static func repetition(_ request: KeyRequest) -> Repetition? {
        guard !request.isReading, let idempotency = request.idempotency else { return nil }
        return Repetition(placement: request.key.placement, principal: request.principal, key: idempotency.key)
    }

    private func remembered(_ request: KeyRequest) -> Repetition? {
        Self.repetition(request).flatMap { repeated.contains($0) ? $0 : nil }
    }

    // MARK: - One key

    private func answer(_ request: KeyRequest, on key: inout KeyFacts?) -> KeyAnswer {
        do throws(KMSError) {
            switch request.action {
            case .create(let id, let tags): return .key(try create(&key, id, tags))
            case .describe: return .key(try present(key))
            case .encrypt(let number): return try encrypt(try present(key), number)
            case .decrypt(let number): return try decrypt(key, number)
            case .rotate, .activate, .disable, .enable, .setTags, .changeTags:
                var facts = try present(key)
                let before = facts
                try change(&facts, request.action)
                if facts != before { facts.generation += 1 }
                key = facts
                return .key(facts)
            }
        } catch {
            return .refused(error.code)
        }
    }

    private func present(_ key: KeyFacts?) throws(KMSError) -> KeyFacts {
        guard let key else { throw KMSError(.keyNotFound, "") }
        return key
    }

    private func create(_ key: inout KeyFacts?, _ id: KeyID, _ tags: [KeyTag]) throws(KMSError) -> KeyFacts {
        let tags = try KeyTag.checked(tags)
        guard key == nil else { throw KMSError(.alreadyExists, "") }
        let facts = KeyFacts(id: id, generation: 1, primary: .first, versions: [.active], tags: tags, isEnabled: true)
        key = facts
        return facts
    }

    /// A change that changes nothing is no change: the generation stays.
    private func change(_ key: inout KeyFacts, _ action: KeyRequest.Action) throws(KMSError) {
        switch action {
        case .rotate(let expected):
            guard key.generation == expected else { throw KMSError(.generationConflict, "") }
            guard key.isEnabled else { throw KMSError(.invalidKeyState, "") }
            // A version that waits is as new as another one would be.
            if key.versions.last == .preActive { return }
            guard key.versions.count < Key.maximumVersions else { throw KMSError(.quotaExceeded, "") }
            key.versions.append(.preActive)
        case .activate(let number):
            guard let state = key.state(of: number) else { throw KMSError(.keyNotFound, "") }
            if key.primary == number, state == .active { return }
            guard key.isEnabled else { throw KMSError(.invalidKeyState, "") }
            // Versions are activated in their order, once: what waits is the last one.
            guard state == .preActive else { throw KMSError(.invalidKeyState, "") }
            key.versions[Int(key.primary.rawValue) - 1] = .deactivated
            key.versions[Int(number.rawValue) - 1] = .active
            key.primary = number
        case .disable: key.isEnabled = false
        case .enable: key.isEnabled = true
        case .setTags(let tags): key.tags = try KeyTag.checked(tags)
        case .changeTags(let change):
            for name in change.removing + change.setting.map(\.key) { key.tags.removeAll { $0.key == name } }
            key.tags = try KeyTag.checked(key.tags + change.setting)
        case .create, .describe, .encrypt, .decrypt: break
        }
    }

    private func encrypt(_ key: KeyFacts, _ number: KeyVersionNumber?) throws(KMSError) -> KeyAnswer {
        let number = number ?? key.primary
        guard key.isEnabled, number == key.primary, key.state(of: number) == .active else {
            throw KMSError(.invalidKeyState, "")
        }
        return .encrypted(key.id, number)
    }

    private func decrypt(_ key: KeyFacts?, _ number: KeyVersionNumber) throws(KMSError) -> KeyAnswer {
        // One refusal for every ciphertext that is of no use here.
        guard let key, let state = key.state(of: number) else { throw KMSError(.ciphertextRejected, "") }
        guard key.isEnabled, state.permits(.process) else { throw KMSError(.invalidKeyState, "") }
        return .decrypted
    }

    package func text(of request: KeyRequest) -> String {
        let words: String
        switch request.action {
        case .create(let id, let tags): words = "create \(short(id))\(text(of: tags))"
        case .rotate(let expected): words = "rotate expecting generation \(expected)"
        case .activate(let number): words = "activate \(number)"
        case .disable: words = "disable"
        case .enable: words = "enable"
        case .setTags(let tags): words = "set tags\(text(of: tags))"
        case .changeTags(let change): words = "change tags\(text(of: change.setting)), removing \(change.removing)"
        case .describe: words = "describe"
        case .encrypt(let number): words = "encrypt\(number.map { " with \($0)" } ?? "")"
        case .decrypt(let number): words = "decrypt from \(number)"
        }
        guard let idempotency = request.idempotency else { return "\(request.key): \(words)" }
        return "\(request.key): \(words) (request \(short(idempotency.key)))"
    }

    package func text(of answer: KeyAnswer) -> String {
        switch answer {
        case .key(let facts): text(of: facts)
        case .encrypted(let id, let number): "encrypted by \(short(id)) with \(number)"
        case .decrypted: "decrypted"
        case .refused(let code): "refused: \(code.rawValue)"
        }
    }

    package func text(of state: State) -> String {
        var parts = state.keys.sorted { $0.key < $1.key }.map { "\($0.key) \(text(of: $0.value))" }
        if parts.isEmpty { parts.append("no key") }
        parts += state.answered.map { "request \(short($0.key.key)) is answered" }.sorted()
        return parts.joined(separator: "; ")
    }

    private func text(of facts: KeyFacts) -> String {
        let versions = facts.versions.suffix(6).map(short).joined(separator: " ")
        let dots = facts.versions.count > 6 ? "… " : ""
        return "\(short(facts.id)) generation \(facts.generation), primary \(facts.primary) of \(dots)\(versions)"
            + (facts.isEnabled ? "" : ", disabled") + text(of: facts.tags)
    }

    private func text(of tags: [KeyTag]) -> String {
        tags.isEmpty ? "" : " [" + tags.map { "\($0.key)=\($0.value)" }.joined(separator: " ") + "]"
    }

    private func short(_ key: [UInt8]) -> String {
        key.prefix(4).map { String($0, radix: 16).leftPadded(to: 2, with: "0") }.joined()
    }

    /// The last digits tell ids of one history apart, drawn at random or counted.
    private func short(_ id: KeyID) -> String { String(id.description.suffix(6)) }

    private func short(_ state: KeyState) -> String {
        switch state {
        case .preActive: "waiting"
        case .active: "active"
        case .suspended: "suspended"
        case .deactivated: "old"
        case .compromised: "compromised"
        case .pendingDestruction: "condemned"
        case .awaitingActivation: "pre-active"
        case .destroyed: "destroyed"
        }
    }
}

/// What a client asks about one key.
package struct KeyRequest: Hashable, Sendable {
    /// What is to be done with the key.
    package enum Action: Hashable, Sendable {
        /// Ids are drawn by whoever proposes, and never twice.
        case create(id: KeyID, tags: [KeyTag])
        case rotate(expected: UInt64)
        case activate(KeyVersionNumber)
        case disable, enable
        case setTags([KeyTag])
        case changeTags(TagChange)

        /// Reads what a quorum has now.
        case describe
        /// Reads whether the version may protect; nil stands for the primary one.
        case encrypt(KeyVersionNumber?)
        /// Reads whether the version may open.
        case decrypt(KeyVersionNumber)
    }

    package var key: KeyName
    package var action: Action
    /// Idempotency keys are a caller's own.
    package var principal: String
    /// Of changes only: a read with one is not remembered.
    package var idempotency: Idempotency?

    package init(_ action: Action, of key: KeyName, principal: String = "", idempotency: Idempotency? = nil) {
        self.key = key
        self.action = action
        self.principal = principal
        self.idempotency = idempotency
    }

    package var isReading: Bool {
        switch action {
        case .describe, .encrypt, .decrypt: true
        case .create, .rotate, .activate, .disable, .enable, .setTags, .changeTags: false
        }
    }

    /// A command of a placement group's log, or nil for one that is about no key.
    package init?(_ command: KeyCommand) {
        let (action, key): (Action, KeyName)
        switch command.body {
        case .createKey(let body): (action, key) = (.create(id: body.id, tags: body.tags), body.name)
        case .rotateKey(let name, let expected, _, _): (action, key) = (.rotate(expected: expected), name)
        case .activateVersion(let name, let number): (action, key) = (.activate(number), name)
        case .disableKey(let name): (action, key) = (.disable, name)
        case .enableKey(let name): (action, key) = (.enable, name)
        case .setTags(let name, let tags): (action, key) = (.setTags(tags), name)
        case .changeTags(let name, let change):
            action = .changeTags(change)
            key = name
        case .initialize, .admitHolder, .removeHolder, .updatePlacement, .beginEpoch, .recordReceipt, .activateEpoch,
            .retireEpoch, .putTenantKey, .putPolicy, .deletePolicy, .raiseFeatureLevel, .assignReplicas, .close,
            .lifecycle, .maintenance, .access, .backup, .importVersion, .secret, .transit, .resources, .object,
            .publication, .beginMode:
            return nil
        }
        self.init(action, of: key, principal: command.header.principal, idempotency: command.header.idempotency)
    }
}

/// What a client is told about a key.
package enum KeyAnswer: Hashable, Sendable {
    case key(KeyFacts)
    case encrypted(KeyID, KeyVersionNumber)
    case decrypted
    case refused(KMSError.Code)

    /// What a committed command came to, or nil for one that is about no key.
    package init?(_ outcome: CommandOutcome) {
        switch outcome {
        case .created(let key), .updated(let key): self = .key(KeyFacts(key))
        case .rejected(let rejection): self = .refused(KMSError(rejection).code)
        case .accepted, .epoch, .resources, .secretVersion: return nil
        }
    }
}

/// What a client sees of a key: all but wraps and times.
package struct KeyFacts: Hashable, Sendable {
    package var id: KeyID
    package var generation: UInt64
    package var primary: KeyVersionNumber
    /// By number, from 1.
    package var versions: [KeyState]
    /// By tag key.
    package var tags: [KeyTag]
    package var isEnabled: Bool

    package init(
        id: KeyID, generation: UInt64, primary: KeyVersionNumber, versions: [KeyState], tags: [KeyTag], isEnabled: Bool
    ) {
        self.id = id
        self.generation = generation
        self.primary = primary
        self.versions = versions
        self.tags = tags
        self.isEnabled = isEnabled
    }

    package init(_ key: Key) {
        self.init(
            id: key.id, generation: key.generation, primary: key.primary, versions: key.versions.map(\.state),
            tags: key.tags, isEnabled: key.isEnabled)
    }

    /// The state of a version, or nil where there is no such version.
    package func state(of number: KeyVersionNumber) -> KeyState? {
        number.rawValue >= 1 && number.rawValue <= versions.count ? versions[Int(number.rawValue) - 1] : nil
    }
}
