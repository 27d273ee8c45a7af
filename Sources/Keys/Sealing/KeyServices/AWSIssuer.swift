import Addressing
import Glibc
import HTTPClient
import NIOHTTP1
import RequestSigning
import StrictJSON
import TimeFormats

/// Gets temporary credentials of AWS from the one source that a seal names.
struct AWSIssuer: Sendable {
    let key: KeyServiceKey
    let aws: AWSKey
    let node: String

    func fetch() throws(SealError) -> Lease<SignatureV4> {
        let url = if let named = key.credentialsEndpoint { named } else { try Self.containerURL() }
        return switch aws.credentials {
        case .webIdentity: try assumeRole(at: url)
        case .container: try askContainerAgent(at: url)
        case .instance: try askInstance(at: url)
        }
    }

    private func assumeRole(at url: WebURL) throws(SealError) -> Lease<SignatureV4> {
        let role = try PlatformVariable.require("AWS_ROLE_ARN", unless: aws.role, field: "role")
        let path = try PlatformVariable.require(
            "AWS_WEB_IDENTITY_TOKEN_FILE", unless: key.tokenFile, field: "tokenFile")
        let answer = try ServiceRequest(party: "AWS STS", url: url, authorities: key.authorities).post(
            "/",
            form: [
                "Action": "AssumeRoleWithWebIdentity", "Version": "2011-06-15", "RoleArn": role,
                "RoleSessionName": String("claviger-\(node)".prefix(64)), "WebIdentityToken": try TokenFile.read(path),
            ])
        guard answer.isSuccess else { throw Self.refusal(bySTS: answer, role: role, tokenFile: path) }
        return try lease(answer, sessionField: "SessionToken") { answer.xml[$0] }
    }

    private static func refusal(bySTS answer: ServiceAnswer, role: String, tokenFile path: String) -> SealError {
        let code = answer.awsCode
        let advice: String
        switch code ?? "" {
        case _ where answer.isTransientAtAWS: return answer.transientFailure(code: code)
        case "AccessDenied":
            advice = "\(role) must exist, and allow sts:AssumeRoleWithWebIdentity for the token in \(path)"
        case "InvalidIdentityToken":
            advice =
                "it cannot validate the token in \(path); IAM needs an OIDC provider with the token's issuer and "
                + "audience, and must reach that issuer's keys"
        case "ExpiredTokenException": advice = "the token in \(path) has expired; check whatever renews that file"
        case "IDPRejectedClaim": advice = "the issuer of the token in \(path) rejects it; get a new token"
        case "RegionDisabledException": advice = "activate STS in this region for the role's account"
        default: return answer.unexplainedFailure(code: code)
        }
        return answer.failure(.denied, code: code, advice)
    }

    private func askContainerAgent(at url: WebURL) throws(SealError) -> Lease<SignatureV4> {
        var request = ServiceRequest(party: "the agent for containers", url: url, authorities: key.authorities)
        let variable = "AWS_CONTAINER_AUTHORIZATION_TOKEN"
        let path = key.tokenFile ?? PlatformVariable.value("\(variable)_FILE")
        let token = if let path { try TokenFile.read(path) } else { try PlatformVariable.token(variable) }
        request.headers["authorization"] = token
        let answer = try request.get(url.path + url.query)
        guard !answer.isSuccess else { return try lease(answer, sessionField: "Token") { answer.json[$0]?.text } }
        let ofToken =
            token == nil
            ? "name the agent's token in tokenFile, \(variable)_FILE or \(variable)"
            : "check the token in \(path ?? variable)"
        let ofRole = "the pod's service account, or the task, needs a role that the agent may assume"
        // The agent of EKS passes on what its own service answers, so only 401 and 404 tell one cause.
        let advice = [401: ofToken, 404: ofRole][answer.status] ?? "\(ofToken); also, \(ofRole)"
        throw answer.refusalOfLogin(code: nil, advice)
    }

    /// IMDSv2 only, because version 1 answers any request that a process can be made to forward.
    private func askInstance(at url: WebURL) throws(SealError) -> Lease<SignatureV4> {
        let request = ServiceRequest(party: "the metadata service", url: url, authorities: key.authorities)
        let session = try request.adding(["x-aws-ec2-metadata-token-ttl-seconds": "60"])
            .send(.PUT, "/latest/api/token", body: [])
        guard session.isSuccess else { throw session.refusalOfLogin(code: nil, "enable IMDSv2 for the instance") }
        let token = try session.token(String(decoding: session.body, as: UTF8.self), named: "token")
        func get(_ name: String) throws(SealError) -> ServiceAnswer {
            let answer = try request.adding(["x-aws-ec2-metadata-token": token])
                .get("/latest/meta-data/iam/security-credentials/\(name)")
            if answer.status == 404 { throw answer.failure(.denied, code: nil, "attach a role to the instance") }
            guard answer.isSuccess else { throw answer.unexplainedFailure(code: nil) }
            return answer
        }
        let roles = try get("")
        let role = String(decoding: roles.body, as: UTF8.self).prefix { !$0.isWhitespace }
        let isName = role.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "+=,.@_-".contains($0)) }
        guard isName, !role.isEmpty else { throw roles.lacks("role") }
        let answer = try get(String(role))
        // This failure comes with the status 200.
        if let code = answer.json["Code"]?.text, code != "Success" {
            guard code == "AssumeRoleUnauthorizedAccess" else { throw answer.unexplainedFailure(code: code) }
            throw answer.failure(
                .denied, code: code, "the trust policy of the role \(role) must let ec2.amazonaws.com assume it")
        }
        return try lease(answer, sessionField: "Token") { answer.json[$0]?.text }
    }

    /// ECS and EKS name their agent in variables. Those can lead only to the machine or its platform.
    private static func containerURL() throws(SealError) -> WebURL {
        let variable = "AWS_CONTAINER_CREDENTIALS_FULL_URI"
        let ofTask = PlatformVariable.value("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI").map {
            PlatformAddress.ecsAgent + $0
        }
        let text = try PlatformVariable.require(variable, unless: ofTask, field: "credentialsEndpoint")
        guard let url = PlatformAddress.url(ofVariable: text), PlatformAddress.isLocal(url) else {
            throw SealError(
                .denied,
                "\(variable) names neither a loopback address nor the agent of ECS or EKS; write any other address "
                    + "into the seal's field 'credentialsEndpoint'")
        }
        return url
    }

    private func lease(
        _ answer: ServiceAnswer, sessionField: String, _ field: (String) -> String?
    ) throws(SealError) -> Lease<SignatureV4> {
        let signature = SignatureV4(
            accessKey: try answer.token(field("AccessKeyId"), named: "AccessKeyId"),
            secret: try answer.token(field("SecretAccessKey"), named: "SecretAccessKey"),
            sessionToken: try answer.token(field(sessionField), named: sessionField), region: aws.region,
            service: "kms")
        // AWS writes times in UTC, with or without a fraction.
        let digits = (field("Expiration") ?? "").prefix("2031-05-01T12:00:00".count).filter { $0 != "-" && $0 != ":" }
        let end = TimestampFormat.seconds(ofBasicText: digits + "Z") ?? 0
        return Lease(signature, seconds: end - Int64(time(nil)))
    }
}
