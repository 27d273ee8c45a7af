package import KeyModel

/// One key as of one commit: immutable, shared by all who look it up.
package final class KeyEntry: Sendable {
    package let key: Key
    /// As it stands in the table.
    let row: [UInt8]

    init(_ key: Key, row: [UInt8]) {
        self.key = key
        self.row = row
    }

    convenience init(row: [UInt8]) throws(CodecError) { self.init(try Key(bytes: row), row: row) }

    /// What policies are asked about.
    package var target: AccessTarget { AccessTarget(key) }
}
