import KeyCrypto
import KeyModel

/// A version that the caller may use, with the associated data of the call's context. It is a class because the items
/// of a batch share it, and copies of a key are costly.
final class BoundVersion {
    let version: OpenVersion
    let admitted: AdmittedKey
    let associatedData: AssociatedData
    private(set) lazy var keyName = admitted.key.name.description

    /// Whether the header of this version's ciphertexts is also that of another version's.
    var isAmbiguous: Bool { !admitted.key.versions(madeAs: version.originalNumber).isEmpty }

    init(_ version: OpenVersion, of admitted: AdmittedKey, associatedData: AssociatedData) {
        self.version = version
        self.admitted = admitted
        self.associatedData = associatedData
    }
}
