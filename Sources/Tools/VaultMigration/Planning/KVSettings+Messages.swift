import ClientAPI
import KeyModel

extension KVSettings {
    init(_ message: Claviger_V1_SecretSettings) {
        self.init(
            maximumVersions: message.maxVersions, requiresCheckAndSet: message.casRequired,
            deleteVersionAfter: message.deleteVersionAfter)
    }

    var message: Claviger_V1_SecretSettings {
        var message = Claviger_V1_SecretSettings()
        message.maxVersions = maximumVersions
        message.casRequired = requiresCheckAndSet
        message.deleteVersionAfter = deleteVersionAfter
        return message
    }

    var metadataMessage: Claviger_V1_SecretMetadata {
        var message = Claviger_V1_SecretMetadata()
        message.entries = customMetadata.map { name, value in
            var entry = Claviger_V1_SecretMetadataEntry()
            entry.name = name
            entry.value = value
            return entry
        }
        return message
    }

    /// Throws what a node would refuse, so that a dry run names it too.
    func checkLimits() throws(Problem) {
        guard maximumVersions <= SecretLimits.versions else {
            throw Problem(
                .beyondLimits, "max_versions is \(maximumVersions), and the limit is \(SecretLimits.versions)")
        }
        guard deleteVersionAfter <= SecretLimits.longestDeletionDelay else {
            throw Problem(.beyondLimits, "delete_version_after is longer than 100 years")
        }
        do throws(KMSError) {
            try SecretMetadata(customMetadata.map { SecretMetadata.Entry(name: $0.name, value: $0.value) }).validate()
        } catch {
            throw Problem(.beyondLimits, error.message)
        }
    }
}
