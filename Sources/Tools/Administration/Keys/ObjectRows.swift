import ClientAPI

/// A key, or one half of a key pair, as KMIP clients see it.
struct ObjectRow: Encodable {
    struct Attribute: Encodable {
        let name: String
        let value: String
    }

    let id: String
    let publicHalf: Bool
    let usageMask: UInt32
    let attributes: [Attribute]

    init(_ object: Claviger_V1_KmipObject) {
        id = object.id
        publicHalf = object.publicHalf
        usageMask = object.usageMask
        attributes = object.attributes.map { Attribute(name: $0.name, value: $0.value) }
    }

    var text: String {
        let own = [["Unique Identifier", id], ["Cryptographic Usage Mask", "0x" + String(usageMask, radix: 16)]]
        let title = publicHalf ? "KMIP attribute of the public half" : "KMIP attribute"
        return Output.table([title, "value"], own + attributes.map { [$0.name, $0.value] })
    }
}

/// When a caller last fetched a key in the clear, at the nodes of one region.
struct ReleaseRow: Encodable {
    let principal: String
    let region: String
    @Nullable var lastReleased: String?

    init(_ release: Claviger_V1_KeyRelease) {
        principal = release.principal
        region = release.region
        lastReleased = Timestamp.text(release.lastReleased)
    }

    static func table(_ rows: [ReleaseRow]) -> String {
        Output.table(
            ["released to", "last", "region"], rows.map { [$0.principal, $0.lastReleased ?? "-", $0.region] })
    }
}
