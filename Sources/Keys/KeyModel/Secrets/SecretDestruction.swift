import Bytes

/// The body of a resource of the kind `secretReceipt`: one destruction of versions, or the removal of a secret. Times
/// are milliseconds since 1970.
package struct SecretDestruction: Hashable, Sendable {
    private static let format: UInt8 = 1

    package let path: String
    package let secret: SecretID
    /// A removal covers every version that the secret has had.
    package let versions: VersionSet
    package let isRemoval: Bool
    /// No backup from before this time has one of the versions.
    package let createdAt: Int64
    package let destroyedAt: Int64
    /// The last epoch whose key may lead to a wrap of a version's key.
    package var lastEpoch: EpochNumber
    /// The placement's setting at the time of the destruction.
    package let backupRetention: Int64

    /// The name of the resource. A version is destroyed only once, so the first one tells a secret's receipts apart.
    var name: String { isRemoval ? Self.name(ofRemoval: secret) : "\(secret)/\(versions.runs.first?.lowerBound ?? 0)" }

    static func name(ofRemoval secret: SecretID) -> String { "\(secret)/all" }

    /// How far the versions are gone. `epoch` is the placement's row of `lastEpoch`.
    package func receipt(
        epoch: Epoch?, holders: [Holder], lifecycle: LifecycleRecord, escrows: [EpochEscrow]
    ) -> DestructionReceipt {
        // Copies that exist when the retention grows may be kept for the longer time.
        let retention = max(backupRetention, lifecycle.settings.backupRetention)
        let destruction = Destruction(at: destroyedAt, lastEpoch: lastEpoch, backupRetention: retention)
        var receipt = DestructionReceipt(
            destruction, epoch: epoch, holders: holders, formerHolders: lifecycle.formerHolders)
        for escrow in escrows where escrow.mayOpen(createdAt: createdAt, destruction: destruction) {
            receipt.add(escrow)
        }
        return receipt
    }

    package var body: [UInt8] {
        var bytes = [Self.format]
        bytes.append(sized: path.utf8)
        bytes.append(id: secret)
        bytes.append(sized: versions.text.utf8)
        bytes.append(isRemoval ? 1 : 0)
        bytes.append(bigEndian: createdAt)
        bytes.append(bigEndian: destroyedAt)
        bytes.append(bigEndian: lastEpoch.rawValue)
        bytes.append(bigEndian: backupRetention)
        return bytes
    }
}

extension SecretDestruction {
    /// Nil for bytes that no release has written.
    package init?(body: [UInt8]) {
        var reader = ByteReader(body)
        guard reader.integer(UInt8.self) == Self.format, let path = reader.utf8Field(), let secret = reader.secretID(),
            let versions = reader.utf8Field().flatMap(VersionSet.init(text:)), let isRemoval = reader.flag(),
            let createdAt = reader.integer(Int64.self), let destroyedAt = reader.integer(Int64.self),
            let epoch = reader.integer(UInt32.self), let retention = reader.integer(Int64.self), reader.isAtEnd,
            [createdAt, destroyedAt, retention].allSatisfy({ (0...Milliseconds.latest).contains($0) })
        else { return nil }
        self.init(
            path: path, secret: secret, versions: versions, isRemoval: isRemoval, createdAt: createdAt,
            destroyedAt: destroyedAt, lastEpoch: EpochNumber(epoch), backupRetention: retention)
    }
}
