package import Addressing

/// Where a node on Azure gets the tokens of its managed identity. The platform's variables tell, as they tell
/// Microsoft's own clients.
package enum ManagedIdentitySource: Hashable, Sendable {
    /// The metadata service of a virtual machine.
    case machine(WebURL)
    /// App Service, Functions and Container Apps, which want the value of `IDENTITY_HEADER` back.
    case appService(WebURL)
    /// The agent of Azure Arc, which asks for the content of a file.
    case arc(WebURL)

    /// A machine with this program has the agent of Azure Arc, even if a service has not got its variables.
    static let arcAgent = "/opt/azcmagent/bin/himds"
    /// The same at the metadata service and at the agent.
    static let tokenPath = "/metadata/identity/oauth2/token"

    /// `written` is the seal's `credentialsEndpoint`. The platform's own service is asked only if that is absent or
    /// names it, so no variable leads a node away from the address in its seals file.
    package init(written: WebURL?, variables: (String) -> String?, hasArcAgent: Bool) throws(SealError) {
        let named = variables("IDENTITY_ENDPOINT")
        // Service Fabric sets the same variables and a thumbprint, and has another protocol.
        let isAppService =
            named != nil && variables("IDENTITY_HEADER") != nil && variables("IDENTITY_SERVER_THUMBPRINT") == nil
        let isNamedArc = named != nil && variables("IMDS_ENDPOINT") != nil
        let standard = hasArcAgent ? "http://127.0.0.1:40342\(Self.tokenPath)" : nil
        let text = isAppService || isNamedArc ? named : standard
        let url = text.flatMap(PlatformAddress.url(ofVariable:))
        if let written, written.origin != url?.origin {
            self = .machine(written)
        } else if let url, url.query.isEmpty, written != nil || Self.isOnPlatform(url) {
            self = isAppService ? .appService(url) : .arc(url)
        } else if text == nil, let metadata = WebURL(PlatformAddress.metadata) {
            self = .machine(metadata)
        } else {
            throw SealError(
                .denied,
                "IDENTITY_ENDPOINT must name a loopback or link-local address, without a query; write any other "
                    + "address into the seal's field 'credentialsEndpoint' too")
        }
    }

    /// App Service gives each container another link-local address.
    private static func isOnPlatform(_ url: WebURL) -> Bool {
        HostKind.isLoopback(url.host) || (HostKind(url.host) == .machine && url.host.hasPrefix("169.254."))
    }
}
