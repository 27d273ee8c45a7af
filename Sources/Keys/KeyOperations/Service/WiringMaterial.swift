import KeyCrypto
import KeyModel

extension KeyService {
    func generateMaterial(for algorithm: Algorithm, of name: KeyName) async throws(KMSError) -> SharedSecret {
        do { return SharedSecret(try materials.hierarchy.generateKey()) } catch {
            throw KMSError(.internalError, "no key")
        }
    }
}
