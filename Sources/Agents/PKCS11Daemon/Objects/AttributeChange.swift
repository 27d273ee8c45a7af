import CPKCS11

/// What the template of C_SetAttributeValue changes of an object. Nil leaves a value as it is.
package struct AttributeChange: Equatable {
    private(set) var label: [UInt8]?
    private(set) var id: [UInt8]?
    /// Only keys have a subject that can be set.
    private(set) var subject: [UInt8]?

    var isEmpty: Bool { label == nil && id == nil && subject == nil }

    /// `present` has the attributes of the object. Programs repeat values that it has already, which changes nothing.
    package init(_ template: Template, of present: Template) throws(TokenError) {
        try template.checkValuesAgree()
        let objectClass = try present.number(CKA_CLASS)
        for attribute in template.attributes where present[attribute.type] != attribute.value {
            switch attribute.type {
            case CKA_LABEL: label = attribute.value
            case CKA_ID: id = attribute.value
            case CKA_SUBJECT where objectClass != CKO_CERTIFICATE: subject = attribute.value
            default:
                let isSecret = attribute.type == CKA_VALUE || (CKA_PRIVATE_EXPONENT...CKA_COEFFICIENT) ~= attribute.type
                let exists = present[attribute.type] != nil || isSecret && objectClass == CKO_PRIVATE_KEY
                throw TokenError(
                    exists ? CKR_ATTRIBUTE_READ_ONLY : CKR_ATTRIBUTE_TYPE_INVALID,
                    "\(Template.name(of: attribute.type)) cannot be set: only the label, the ID and a key's subject can"
                )
            }
        }
    }
}
