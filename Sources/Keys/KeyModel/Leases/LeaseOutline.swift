import Bytes

/// What a search over many rows asks of a lease. It skips the ID and the texts, which take most of the time to read.
package struct LeaseOutline: Sendable {
    /// The account, the verifier, the principal and the token's accessor.
    private static let skippedTexts = 4

    /// Nil unless the lease has ended.
    package let cause: AccountLease.Cause?
    private let database: [UInt8]
    /// When the lease has ended, or is going to.
    private let end: Int64

    /// Reads what `AccountLease.body` has written. Nil if a field is missing.
    package init?(body: [UInt8]) {
        var reader = ByteReader(body)
        guard reader.expect([LeaseFields.format]), let database = reader.field() else { return nil }
        for _ in 0..<Self.skippedTexts {
            guard let length = reader.integer(UInt16.self), reader.slice(Int(length)) != nil else { return nil }
        }
        guard let number = reader.integer(UInt8.self), LeaseFields.date(from: &reader) != nil,
            let expiresAt = LeaseFields.date(from: &reader), LeaseFields.date(from: &reader) != nil,
            let endedAt = LeaseFields.date(from: &reader)
        else { return nil }
        self.database = database
        cause = AccountLease.Cause.numbered(number)
        end = number == 0 ? expiresAt : endedAt
    }

    /// Whether a lease of the database's mount belongs to that database.
    package func belongs(to path: DatabasePath) -> Bool { database.elementsEqual(path.name.utf8) }

    /// As `AccountLease.isOverdue`.
    package func isOverdue(at now: Int64) -> Bool { end + LeaseLimits.removalGrace < now }
}
