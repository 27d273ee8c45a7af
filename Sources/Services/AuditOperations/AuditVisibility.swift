import Audit
import KeyModel
import KeyReplication
import ServiceCore

/// Which records of a placement a caller is shown who may not read all of them.
struct AuditVisibility: Sendable {
    let visibility: Visibility
    let view: KeyView

    /// A record is decided by its key with the tags that the key has now, or else by its tenant or its placement.
    func shows(_ record: AuditRecord) -> Bool {
        let placement = visibility.placement
        // The record that an import leaves on its wrapping key names the new key.
        if record.action == Action.importKey.rawValue, case .use(.wrappingKey(let imported)) = record.effect.lead {
            if namesHidden(imported) { return false }
        }
        guard record.tenant.isEmpty else {
            guard let tenant = try? TenantName(record.tenant) else { return false }
            // No statement about the audit log selects single secrets, so their records count as the tenant's.
            guard record.keyName.isEmpty || record.keyName.utf8.contains(UInt8(ascii: "/")) else {
                // The name of a deleted key may belong to a key with other tags by now.
                if let entry = KeyID(record.keyID).flatMap({ view.key($0) }), entry.key.isDeleted {
                    return visibility.shows(entry.target)
                }
                let name = try? KeyName(placement: placement, tenant: tenant, key: record.keyName)
                return name.map { visibility.shows(view.target($0)) } ?? false
            }
            return visibility.shows(AccessTarget(placement: placement, tenant: tenant))
        }
        // A call by ciphertext that ended early has only the id of its key.
        if let key = KeyID(record.keyID).flatMap({ view.key($0) })?.key {
            return visibility.shows(AccessTarget(key))
        }
        // One part of a policy's text does not tell which tenant it is about.
        guard record.action != AuditDetail.action else { return false }
        return visibility.shows(AccessTarget(placement: placement)) && !namesHidden(record.effectText)
    }

    /// Whether a text names a hidden tenant or key, as the record of a vote or of a policy may.
    private func namesHidden(_ text: String) -> Bool {
        let placement = visibility.placement
        return text.utf8.split { !Self.isPartOfName($0) }.contains { bytes in
            let word = String(decoding: bytes.last == UInt8(ascii: ".") ? bytes.dropLast() : bytes, as: UTF8.self)
            let path = bytes.contains(UInt8(ascii: "/")) ? word : "\(placement)/\(word)"
            guard let target = try? AccessTarget(parsing: path), target.placement == placement else { return false }
            return !visibility.shows(target.keyName.map { view.target($0) } ?? target)
        }
    }

    private static func isPartOfName(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "."), UInt8(ascii: "_"),
            UInt8(ascii: "/"):
            true
        default: false
        }
    }
}
