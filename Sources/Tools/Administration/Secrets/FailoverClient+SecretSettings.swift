package import ClientAPI
import KeyModel

extension FailoverClient {
    /// What the defaults of its mount make of a secret's own settings. Nil if they change nothing.
    package func noteOnSettingsInForce(for secret: Claviger_V1_Secret) async -> String? {
        let own = SecretSettings(secret.settings)
        let inForce: SecretSettings
        do {
            inForce = own.combined(with: SecretSettings(try await defaults(ofMountHolding: secret.name)))
        } catch {
            return "the defaults of the mount count too, and were not read: \(error)"
        }
        guard inForce != own else { return nil }
        var message = Claviger_V1_SecretSettings()
        message.casRequired = inForce.requiresCAS
        message.deleteVersionAfter = inForce.deletionDelay
        let row = SecretSettingsRow(message)
        return "with the defaults of the mount, these settings are in force: max versions \(inForce.keptVersions), "
            + "cas required \(row.casRequired ? "yes" : "no"), "
            + "delete version after \(row.deleteVersionAfter ?? "not set")"
    }

    /// A name does not show where its mount ends, and to list the mounts takes another right.
    private func defaults(ofMountHolding name: String) async throws(ClientError) -> Claviger_V1_SecretSettings {
        let parts = name.split(separator: "/")
        var count = 3
        while true {
            do {
                return try await secretDefaults(ofMount: parts.prefix(count).joined(separator: "/"))
            } catch {
                count += 1
                guard error.code == .invalidRequest, count < parts.count else { throw error }
            }
        }
    }
}

extension SecretSettings {
    fileprivate init(_ message: Claviger_V1_SecretSettings) {
        self.init()
        maximumVersions = message.maxVersions
        requiresCAS = message.casRequired
        deletionDelay = message.deleteVersionAfter
    }
}
