import Addressing
import Files
import NIOHTTP1
import RequestSigning
import StrictJSON

/// Gets a token for a vault from the one source that a seal names.
struct AzureIssuer: Sendable {
    private static let arcSecretLimit = 4096

    let key: KeyServiceKey
    let azure: AzureKey

    func fetch() throws(SealError) -> Lease<String> {
        guard azure.credentials == .instance else { return try exchangeToken() }
        let source = try ManagedIdentitySource(
            written: azure.writtenIssuer, variables: PlatformVariable.value,
            hasArcAgent: TextFile.exists(ManagedIdentitySource.arcAgent))
        return switch source {
        case .machine(let url): try askMachine(at: url)
        case .appService(let url): try askAppService(at: url)
        case .arc(let url): try askArc(at: url)
        }
    }

    // MARK: - Managed identities

    private func askMachine(at url: WebURL) throws(SealError) -> Lease<String> {
        let answer = try request(to: "the metadata service", at: url)
            .get(ManagedIdentitySource.tokenPath + query(version: "2018-02-01"))
        // The service answers these two while it is being updated.
        if answer.status == 404 || answer.status == 410 {
            throw answer.transientFailure(code: answer.json["error"]?.text)
        }
        return try token(in: answer, of: "machine")
    }

    private func askAppService(at url: WebURL) throws(SealError) -> Lease<String> {
        var request = request(to: "the identity service of App Service", at: url)
        request.headers["x-identity-header"] = try PlatformVariable.token("IDENTITY_HEADER")
        return try token(in: request.get(url.path + query(version: "2019-08-01")), of: "app")
    }

    /// The agent writes a secret into a file that only its group can read, and then wants to hear that secret.
    private func askArc(at url: WebURL) throws(SealError) -> Lease<String> {
        let request = request(to: "the agent of Azure Arc", at: url)
        let target = url.path + query(version: "2020-06-01")
        let challenge = try request.get(target)
        guard challenge.status == 401 else { throw challenge.unexplainedFailure(code: challenge.json["error"]?.text) }
        let answer = try request.adding(["authorization": "Basic \(try secret(for: challenge))"]).get(target)
        let lease = try token(in: answer, of: "machine")
        // An older agent ignores the client's ID, and answers with the machine's own identity.
        if let client = azure.clientID, answer.json["client_id"]?.text?.lowercased() != client.lowercased() {
            throw SealError(
                .denied,
                "\(answer.place) has not confirmed that its token is for the client \(client); upgrade the agent, or "
                    + "remove clientID to use the machine's own identity")
        }
        return lease
    }

    /// Only the file's name is taken from the challenge, or whoever listens on the port could have any file sent.
    private func secret(for challenge: ServiceAnswer) throws(SealError) -> String {
        let header = challenge.headers.first(name: "www-authenticate") ?? ""
        let name = header.split(whereSeparator: { $0 == "/" || $0 == "=" }).last ?? ""
        let isPlain =
            name.count <= 255 && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
        guard header.lowercased().hasPrefix("basic realm="), isPlain, name.hasSuffix(".key") else {
            throw challenge.lacks("challenge")
        }
        // Each challenge has another file, so an error that named it would be logged anew at each attempt.
        guard let secret = try? TokenFile.read("\(azure.arcTokenDirectory)/\(name)", limit: Self.arcSecretLimit) else {
            throw SealError(
                .denied,
                "\(challenge.place) asks for a file that the node cannot read in \(azure.arcTokenDirectory), or that "
                    + "is no secret of up to \(Self.arcSecretLimit) bytes; add the node's user to the group himds")
        }
        return secret
    }

    private func request(to party: String, at url: WebURL) -> ServiceRequest {
        ServiceRequest(party: party, url: url, authorities: key.authorities, headers: ["metadata": "true"])
    }

    private func query(version: String) -> String {
        let client = azure.clientID.map { "&client_id=\($0)" } ?? ""
        return "?api-version=\(version)&resource=\(PercentEncoding.encode(azure.resource))\(client)"
    }

    private func token(in answer: ServiceAnswer, of holder: String) throws(SealError) -> Lease<String> {
        guard !answer.isSuccess else { return try answer.accessToken() }
        let code = answer.json["error"]?.text
        guard answer.status == 400 else { throw answer.unexplainedFailure(code: code) }
        throw answer.failure(
            .denied, code: code, "give the \(holder) a managed identity, and name it in clientID if it is user-assigned"
        )
    }

    // MARK: - Federated tokens

    private func exchangeToken() throws(SealError) -> Lease<String> {
        let tenant = try PlatformVariable.require("AZURE_TENANT_ID", unless: azure.tenant, field: "tenant")
        let client = try PlatformVariable.require("AZURE_CLIENT_ID", unless: azure.clientID, field: "clientID")
        let path = try PlatformVariable.require("AZURE_FEDERATED_TOKEN_FILE", unless: key.tokenFile, field: "tokenFile")
        let url = key.credentialsEndpoint ?? azure.endpoint
        let answer = try ServiceRequest(party: "Microsoft Entra", url: url, authorities: key.authorities).post(
            "/\(PercentEncoding.encode(tenant))/oauth2/v2.0/token",
            form: [
                "grant_type": "client_credentials", "client_id": client, "scope": "\(azure.resource)/.default",
                "client_assertion_type": "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
                "client_assertion": try TokenFile.read(path),
            ])
        guard !answer.isSuccess else { return try answer.accessToken() }
        let number = answer.json["error_codes"]?.arrayItems.first?.integer
        let code = answer.json["error"]?.text.map { name in number.map { "\(name) AADSTS\($0)" } ?? name }
        let advice: String
        switch number {
        case 70021, 700211, 700212, 700213, 70025:
            advice = "the client \(client) needs a federated credential for the token in \(path)"
        case 700024: advice = "the token in \(path) has expired; check whatever renews that file"
        case 700016: advice = "the tenant \(tenant) has no client \(client)"
        case 7_000_112: advice = "the client \(client) is disabled; enable it"
        case 90002, 900023: advice = "this cloud has no tenant \(tenant)"
        default: throw answer.unexplainedFailure(code: code)
        }
        throw answer.refusalOfLogin(code: code, advice)
    }
}
