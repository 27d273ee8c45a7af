import TTLV

/// The answers to Query and Discover Versions, which concern no object.
struct ServerDescription: Sendable {
    /// The RNG Algorithm is Unspecified, because the configuration of the cryptographic library chooses it.
    static let randomNumberGenerator = TTLVValue.structure([TTLVItem(.rngAlgorithm, .enumeration(1))])
    /// The mask has only the bit Software. A node opens keys in its own memory, whatever its seal is.
    static let protectionStorageMask = TTLVItem.integer(.protectionStorageMask, 1)

    private static let product = "Claviger"
    private static let objectTypes: [KMIPObjectType] = [
        .symmetricKey, .publicKey, .privateKey, .template, .secretData, .opaqueObject,
    ]
    /// The Profile Names of KMIP 1.4 for servers: Baseline with TLS 1.2, Tape Library, Symmetric Key Lifecycle, Opaque
    /// Managed Object Store, and Storage Array with Self-Encrypting Drives.
    private static let profiles: [UInt32] = [0x7A, 0x80, 0x82, 0x90, 0x96]

    /// The version of the node's program.
    let release: String
    /// The federation's id in hex. By it, a KMIP seal refuses to protect a node with the node's own federation.
    let clusterID: String

    /// A function about which there is nothing to say adds no field.
    func answer(to functions: Set<KMIPQueryFunction>, in version: KMIPVersion) -> [TTLVItem] {
        var fields: [TTLVItem] = []
        if functions.contains(.operations) {
            let operations = SupportedOperation.all.map(\.operation).filter { $0.introduced <= version }
            fields += operations.map { .enumeration($0) }
        }
        if functions.contains(.objects) {
            fields += Self.objectTypes.filter { $0 != .template || version < .v20 }.map { .enumeration($0) }
        }
        if functions.contains(.serverInformation) {
            let details: [TTLVItem] = [
                .text(.serverVersion, release), .text(.productName, Self.product), .text(.clusterInfo, clusterID),
            ]
            fields.append(.text(.vendorIdentification, Self.product))
            fields.append(TTLVItem(.serverInformation, .structure(details.filter { $0.tag.exists(in: version) })))
        }
        if functions.contains(.rngs) { fields.append(TTLVItem(.rngParameters, Self.randomNumberGenerator)) }
        if functions.contains(.profiles), version == .v14 {
            fields += Self.profiles.map { .structure(.profileInformation, [TTLVItem(.profileName, .enumeration($0))]) }
        }
        if functions.contains(.capabilities) {
            let capabilities: [TTLVItem] = [
                .boolean(.streamingCapability, false), .boolean(.asynchronousCapability, false),
                .boolean(.attestationCapability, false), .boolean(.batchUndoCapability, false),
                .boolean(.batchContinueCapability, true),
            ]
            fields.append(
                TTLVItem(.capabilityInformation, .structure(capabilities.filter { $0.tag.exists(in: version) })))
        }
        if functions.contains(.storageProtectionMasks) {
            fields.append(.structure(.protectionStorageMasks, [Self.protectionStorageMask]))
        }
        return fields.filter { $0.tag.exists(in: version) }
    }

    /// The newest version comes first, because clients take the first.
    func versions(among offered: [KMIPVersion]) -> [TTLVItem] {
        KMIPVersion.known.filter { offered.isEmpty || offered.contains($0) }.map(\.item)
    }
}
