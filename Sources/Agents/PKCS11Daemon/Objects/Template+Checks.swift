import CPKCS11

/// Reads the templates of new and of changed objects.
extension Template {
    /// The attributes that only the token sets.
    private static let readOnly: Set<UInt> = [
        CKA_LOCAL, CKA_KEY_GEN_MECHANISM, CKA_ALWAYS_SENSITIVE, CKA_NEVER_EXTRACTABLE,
    ]

    /// Throws for an attribute that is not `known`, and for one that has two different values.
    func check(knowing known: Set<UInt>) throws(TokenError) {
        for attribute in attributes {
            guard !Self.readOnly.contains(attribute.type) else {
                throw TokenError(CKR_ATTRIBUTE_READ_ONLY, "\(Self.name(of: attribute.type)) is set by the token")
            }
            guard known.contains(attribute.type) else {
                throw TokenError(CKR_ATTRIBUTE_TYPE_INVALID, "\(Self.name(of: attribute.type)) is not supported here")
            }
        }
        try checkValuesAgree()
    }

    /// Throws for an attribute that has two different values.
    func checkValuesAgree() throws(TokenError) {
        guard let other = attributes.first(where: { self[$0.type] != $0.value }) else { return }
        throw TokenError(CKR_TEMPLATE_INCONSISTENT, "\(Self.name(of: other.type)) has two values")
    }

    /// Nil if the template lacks the attribute.
    func flag(_ type: UInt) throws(TokenError) -> Bool? { try value(of: type, size: 1).map { $0[0] != 0 } }

    /// Nil if the template lacks the attribute.
    func number(_ type: UInt) throws(TokenError) -> UInt? {
        try value(of: type, size: MemoryLayout<UInt>.size)?.withUnsafeBytes { $0.loadUnaligned(as: UInt.self) }
    }

    /// Throws if the template gives the attribute the value `refused`.
    func refuse(_ type: UInt, being refused: Bool, because cause: String) throws(TokenError) {
        guard try flag(type) != refused else { throw TokenError(CKR_TEMPLATE_INCONSISTENT, cause) }
    }

    private func value(of type: UInt, size: Int) throws(TokenError) -> [UInt8]? {
        guard let value = self[type] else { return nil }
        guard value.count == size else {
            throw TokenError(CKR_ATTRIBUTE_VALUE_INVALID, "the length of \(Self.name(of: type)) must be \(size)")
        }
        return value
    }

    static func name(of type: UInt) -> String { "the attribute 0x\(String(type, radix: 16))" }
}
