import AccessOperations
import KeyModel
import ServiceCore

/// Leads from the SHA-256 of a token to its tenant, because a request does not name that.
package struct TokenTenantRow: ResourceModel {
    package static let kindName = "token-tenant"

    let tenant: TenantName

    init(tenant: TenantName) { self.tenant = tenant }

    package init?(body: [UInt8]) {
        guard var reader = RowReader(body), let name = reader.text(), reader.isAtEnd,
            let tenant = try? TenantName(name)
        else { return nil }
        self.tenant = tenant
    }

    package var body: [UInt8] {
        var writer = RowWriter()
        writer.add(tenant.rawValue)
        return writer.bytes
    }
}

/// Leads from the SHA-256 of a user's token to its credential. It counts only while that credential exists.
package struct UserTokenRow: ResourceModel {
    package static let kindName = "user-token"

    let credential: AccessKeyID
    let generation: UInt64

    init(_ credential: Credential) {
        self.credential = credential.id
        generation = credential.resource.generation
    }

    package init?(body: [UInt8]) {
        guard var reader = RowReader(body), let id = reader.text().flatMap({ AccessKeyID($0) }),
            let generation = reader.integer(UInt64.self), reader.isAtEnd
        else { return nil }
        credential = id
        self.generation = generation
    }

    package var body: [UInt8] {
        var writer = RowWriter()
        writer.add(credential.description)
        writer.add(generation)
        return writer.bytes
    }
}

/// Has the name of its wrapping token's row. Its stored body is the encrypted answer.
struct WrappedAnswerRow: ResourceModel {
    static let kindName = "wrapped-answer"

    let body = [RowWriter.format]

    init() {}

    init?(body: [UInt8]) {
        guard body == [RowWriter.format] else { return nil }
    }
}
