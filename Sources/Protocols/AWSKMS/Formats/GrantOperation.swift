import KeyModel

/// The words for what a grant allows. Each is the name of an action with a capital letter.
enum GrantOperation {
    static let retire = "RetireGrant"
    static let names =
        Set(ActionGroup.use.actions.filter { $0 != .generateRandom }.map(name(of:))).sorted() + [
            "DescribeKey", "CreateGrant", retire,
        ]

    static func name(of action: Action) -> String {
        switch action {
        case .asymmetricEncrypt: "Encrypt"
        case .asymmetricDecrypt: "Decrypt"
        default: action.rawValue.prefix(1).uppercased() + action.rawValue.dropFirst()
        }
    }

    /// What a grant on this key can allow.
    static func actions(of key: Key) -> [Action] {
        let uses: [Action] =
            switch key.purpose {
            case .encryptDecrypt where key.algorithm == .aes256:
                [
                    .encrypt, .decrypt, .reEncryptFrom, .reEncryptTo, .generateDataKey,
                    .generateDataKeyWithoutPlaintext, .generateDataKeyPair, .generateDataKeyPairWithoutPlaintext,
                ]
            case .encryptDecrypt where key.algorithm.isRaw: []
            case .encryptDecrypt: [.asymmetricEncrypt, .asymmetricDecrypt, .getPublicKey]
            case .signVerify: [.sign, .verify, .getPublicKey]
            case .mac: [.generateMac, .verifyMac]
            case .keyAgreement: [.deriveSharedSecret, .getPublicKey]
            case .encapsulation: [.encapsulate, .decapsulate, .getPublicKey]
            case .keyImport, .storage: []
            }
        return uses + [.describeKey]
    }
}
