package import ClientAPI
package import Logging
import NIOCore
import Telemetry

extension TokenSettings {
    private static let firstCallTimeout = TimeAmount.seconds(5)

    /// Whether a token can have this label.
    package static func isLabel(_ label: String) -> Bool {
        // The standard fills a label with blanks, so a blank at its end would be lost.
        let isPlain = label.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7f } && !label.hasSuffix(" ")
        return isPlain && (1...maximumLabelBytes).contains(label.utf8.count)
    }

    /// Throws for a mistake in the setup. An outage is only logged, because programs wait for its end themselves.
    package func checkAccess(by client: FailoverClient, logger: Logger) async throws(ClientError) {
        do throws(ClientError) {
            _ = try await client.listKeyPairs(prefix: tenant + "/", timeout: Self.firstCallTimeout)
        } catch {
            switch error.code {
            case .unsupported, .invalidRequest, .keyNotFound, .sovereigntyViolation: throw error
            default: logger.warning("no keys can be listed now", metadata: [LogKey.errorReason: "\(error)"])
            }
        }
    }
}
