import TTLV
import Testing

@Suite struct VocabularyTests {
    @Test("Every tag of KMIP 2.0 has a name of its own, which leads back to it") func names() {
        let tags = (0x420000...0x420200).map { TTLVTag(number: $0) }.filter { $0.introduced != nil }
        let lost = tags.filter { $0.name.flatMap(TTLVTag.init(name:)) != $0 }
        #expect(tags.count == 354 && lost == [])
        #expect(TTLVTag(name: "Unique Identifier") == .uniqueIdentifier)
        #expect(TTLVTag(name: "Public Protection Storage Masks") == .publicProtectionStorageMasks)
        #expect(TTLVTag(name: "") == nil && TTLVTag(name: "name") == nil)
        #expect("\(TTLVTag(number: 0x54000A))" == "tag 0x54000A")
    }

    @Test("A version has the tags up to its last one, without those that it has removed") func versions() {
        let last: [TTLVTag] = [
            .publicProtectionStorageMasks, .replaceExisting, .capabilityInformation, .attestationCapableIndicator,
            .x509CertificateSubject, .password,
        ]
        for (version, tag) in zip(KMIPVersion.known, last) {
            #expect(tag.introduced == version && tag.exists(in: version))
            #expect(!TTLVTag(number: tag.number + 1).exists(in: version))
        }
        #expect(TTLVTag.templateAttribute.exists(in: .v14) && !TTLVTag.templateAttribute.exists(in: .v20))
    }

    @Test("A version has the reasons and operations that it has introduced") func enumerations() {
        let reasons: [KMIPResultReason] = [.generalFailure, .encodingOptionError, .notExtractable, .objectNotFound]
        #expect(reasons.map(\.introduced) == [.v10, .v11, .v14, .v20])
        let operations: [KMIPOperation] = [.query, .discoverVersions, .encrypt, .export, .setAttribute]
        #expect(operations.map(\.introduced) == [.v10, .v11, .v12, .v14, .v20])
        #expect(KMIPResultReason.itemNotFound.name == "Item Not Found")
    }
}
