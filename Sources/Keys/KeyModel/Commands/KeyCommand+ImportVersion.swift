extension KeyCommand {
    /// Adds a version of given material to an imported key. As after `rotateKey`, it protects once it is activated.
    package struct ImportVersion: Hashable, Sendable {
        package static let fingerprintSize = 32

        package var name: KeyName
        /// The generation of the key for whose next version number the material was wrapped.
        package var expected: UInt64
        /// Under the tenant's newest key.
        package var wrapped: WrappedKeyMaterial
        /// Names the material to approvers, and does not reveal it.
        package var fingerprint: [UInt8]
        /// The end of the material, in milliseconds since 1970.
        package var expiresAt: Int64?

        package init(
            name: KeyName, expected: UInt64, wrapped: WrappedKeyMaterial, fingerprint: [UInt8], expiresAt: Int64? = nil
        ) {
            self.name = name
            self.expected = expected
            self.wrapped = wrapped
            self.fingerprint = fingerprint
            self.expiresAt = expiresAt
        }
    }

    /// The command without what differs each time that the same material is wrapped, so that one approval fits all.
    var withoutWrap: KeyCommand {
        var command = self
        switch body {
        case .importVersion(var version):
            version.expected = 0
            version.wrapped = WrappedKeyMaterial(bytes: [], wrapping: .tenantKey(.first))
            command.body = .importVersion(version)
        case .resources(let changes): command.body = .resources(changes.map(\.withoutWrap))
        case .transit(let transit): command.body = .transit(transit.withoutWraps)
        default: return self
        }
        command.header.expectedGeneration = 0
        return command
    }
}
