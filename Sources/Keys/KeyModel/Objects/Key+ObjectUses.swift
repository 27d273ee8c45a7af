/// What the attributes of a key's objects forbid. Every protocol asks here, because others can use a pair too.
extension Key {
    /// Why the usage mask or a date forbids the action at this time, or nil. `obstacle(to:version:at:)` covers the
    /// dates that change the state.
    package func obstacleInAttributes(to action: Action, at now: Int64) -> Refusal? {
        guard let object, let needed = UsageMask(neededFor: action) else { return nil }
        // The public half of a pair encrypts and verifies.
        let part = needed == .encrypt || needed == .verify ? object.publicHalf ?? object.main : object.main
        guard part.usageMask.contains(needed) else { return Refusal(.usageMaskForbids, .name(action.rawValue)) }
        return object.dates.obstacle(to: needed, at: now)
    }
}

extension ObjectDates {
    /// Why the Process Start Date or the Protect Stop Date forbids one of the uses at this time, or nil.
    package func obstacle(to uses: UsageMask, at now: Int64) -> Refusal? {
        if !uses.isDisjoint(with: .protecting), hasCome(.protectStop, at: now) { return Refusal(.protectionStopped) }
        let isEarly = processStart != nil && !hasCome(.processStart, at: now)
        return isEarly && !uses.isDisjoint(with: .processing) ? Refusal(.processingNotStarted) : nil
    }
}

extension UsageMask {
    /// Nil for an action that is no cryptographic use, or that no object's algorithm has.
    fileprivate init?(neededFor action: Action) {
        switch action {
        case .encrypt, .asymmetricEncrypt, .reEncryptTo, .generateDataKey, .generateDataKeyWithoutPlaintext,
            .generateDataKeyPair, .generateDataKeyPairWithoutPlaintext:
            self = .encrypt
        case .decrypt, .asymmetricDecrypt, .reEncryptFrom: self = .decrypt
        case .sign: self = .sign
        case .verify: self = .verify
        case .generateMac: self = .generateMac
        case .verifyMac: self = .verifyMac
        default: return nil
        }
    }
}
