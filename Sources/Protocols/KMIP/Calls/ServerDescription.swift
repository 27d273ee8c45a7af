import TTLV

/// The answers to Query and Discover Versions, which concern no object.
struct ServerDescription: Sendable {
    private static let product = "Claviger"
    private static let objectTypes: [KMIPObjectType] = [.symmetricKey, .publicKey, .privateKey, .secretData]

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
        if functions.contains(.objects) { fields += Self.objectTypes.map { .enumeration($0) } }
        if functions.contains(.serverInformation) {
            let details: [TTLVItem] = [
                .text(.serverVersion, release), .text(.productName, Self.product), .text(.clusterInfo, clusterID),
            ]
            fields.append(.text(.vendorIdentification, Self.product))
            fields.append(TTLVItem(.serverInformation, .structure(details.filter { $0.tag.exists(in: version) })))
        }
        if functions.contains(.capabilities), TTLVTag.capabilityInformation.exists(in: version) {
            let capabilities: [TTLVItem] = [
                .boolean(.streamingCapability, false), .boolean(.asynchronousCapability, false),
                .boolean(.attestationCapability, false), .boolean(.batchUndoCapability, false),
                .boolean(.batchContinueCapability, true),
            ]
            fields.append(
                TTLVItem(.capabilityInformation, .structure(capabilities.filter { $0.tag.exists(in: version) })))
        }
        return fields
    }

    /// The newest version comes first, because clients take the first.
    func versions(among offered: [KMIPVersion]) -> [TTLVItem] {
        KMIPVersion.known.filter { offered.isEmpty || offered.contains($0) }.map(\.item)
    }
}
