import AccessOperations
import ServiceCore

/// The document of a login method as its author wrote it, so that approvers can compute the digest that they sign.
struct LoginMethodRow: ResourceModel {
    static let kindName = "login-method"

    let body: [UInt8]

    init(document: String) { body = [RowWriter.format] + document.utf8 }

    init?(body: [UInt8]) {
        guard body.first == RowWriter.format else { return nil }
        self.body = body
    }

    var document: String { String(decoding: body.dropFirst(), as: UTF8.self) }
}

/// The keys that were fetched for the method of the same name, as a JSON Web Key Set.
struct LoginKeysRow: ResourceModel {
    static let kindName = "login-keys"

    let body: [UInt8]

    init(keySet: [UInt8]) { body = [RowWriter.format] + keySet }

    init?(body: [UInt8]) {
        guard body.first == RowWriter.format else { return nil }
        self.body = body
    }

    var keySet: [UInt8] { Array(body.dropFirst()) }
}

/// Says that a role of a method exists. It is never replaced while the role lasts, so its generation tells the role
/// from an earlier one of the same name. Its deletion is also what a redo repeats of a put that has dropped the role.
struct LoginRoleRow: ResourceModel {
    static let kindName = TenantPrincipal.kindOfRoleRows

    let body = [RowWriter.format]

    init() {}

    init?(body: [UInt8]) {
        guard body == [RowWriter.format] else { return nil }
    }

    static func name(method: String, role: String) -> String { "\(method)/\(role)" }
}
