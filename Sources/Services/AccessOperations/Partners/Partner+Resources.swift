import Crypto
package import KeyModel
import ServiceCore

extension Partner: ResourceModel {
    package static let kindName = "partner"

    /// What both sides compare.
    package var fingerprint: String { fingerprint { Array(SHA256.hash(data: $0)) } }
}

extension PartnerIndexRow: ResourceModel {
    package static let kindName = "partner-index"
}

extension ResourceTransaction {
    mutating func stage(_ edit: PartnerEdit) throws(KMSError) {
        if let partner = edit.partner {
            try put(partner, tenant: nil, name: edit.name)
        } else {
            try delete(Partner.self, tenant: nil, name: edit.name)
        }
        for name in edit.addedIndexNames { try put(PartnerIndexRow(partner: edit.name), tenant: nil, name: name) }
        for name in edit.removedIndexNames { try delete(PartnerIndexRow.self, tenant: nil, name: name) }
    }
}
