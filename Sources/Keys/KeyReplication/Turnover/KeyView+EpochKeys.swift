package import KeyModel

/// Who has the epoch keys that the rows need.
extension KeyView {
    /// The assigned non-voters that have stored every epoch key in use.
    package var servingNonVoters: [UInt64] {
        guard let assigned = placement?.assignment?.nonVoters, epochStatus.current != nil else { return [] }
        let epochs = openEpochs
        return assigned.filter { replica in holder(replica) != nil && !epochs.contains { $0.isMissing(at: replica) } }
    }

    /// The last epoch up to which every wipe is confirmed or attested, so that no disk may have those keys.
    package var wipedThrough: EpochNumber? {
        guard let oldest = openEpochs.first?.number.rawValue, oldest > 0 else { return nil }
        return epoch(EpochNumber(oldest - 1))?.number
    }
}
