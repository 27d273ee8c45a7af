package import HTTPServer
import NIOCore
package import NIOHTTP1
import StrictJSON
import Transport

/// An error of the AWS KMS API. Clients decide by its code, and some also search its message.
package struct AWSError: Error, Hashable, Sendable {
    /// The values of `__type`.
    package enum Code: String, Sendable, CaseIterable {
        case accessDenied = "AccessDeniedException"
        case alreadyExists = "AlreadyExistsException"
        case conflict = "ConflictException"
        case dependencyTimeout = "DependencyTimeoutException"
        case disabled = "DisabledException"
        case dryRunOperation = "DryRunOperationException"
        case incompleteSignature = "IncompleteSignatureException"
        case incorrectKey = "IncorrectKeyException"
        case invalidAliasName = "InvalidAliasNameException"
        case invalidArn = "InvalidArnException"
        case invalidCiphertext = "InvalidCiphertextException"
        case invalidGrantId = "InvalidGrantIdException"
        case invalidGrantToken = "InvalidGrantTokenException"
        case invalidKeyUsage = "InvalidKeyUsageException"
        case invalidMarker = "InvalidMarkerException"
        case invalidSignature = "InvalidSignatureException"
        case kmsInternal = "KMSInternalException"
        case kmsInvalidMac = "KMSInvalidMacException"
        case kmsInvalidSignature = "KMSInvalidSignatureException"
        case kmsInvalidState = "KMSInvalidStateException"
        case limitExceeded = "LimitExceededException"
        case malformedPolicyDocument = "MalformedPolicyDocumentException"
        case missingAuthenticationToken = "MissingAuthenticationTokenException"
        case notFound = "NotFoundException"
        case serialization = "SerializationException"
        case tag = "TagException"
        case throttling = "ThrottlingException"
        case unknownOperation = "UnknownOperationException"
        case unrecognizedClient = "UnrecognizedClientException"
        case unsupportedOperation = "UnsupportedOperationException"
        case validation = "ValidationException"
    }

    package let code: Code
    package let message: String

    package init(_ code: Code, _ message: String) {
        self.code = code
        self.message = message
    }

    /// The error for a request that the HTTP server has ended.
    package init(_ rejection: HTTPRejection) {
        let code: Code =
            switch rejection {
            case .malformed, .unknownMethod: .serialization
            case .headTooLarge, .bodyTooLarge, .requestTimedOut: .validation
            case .overloaded: .throttling
            case .responseTimedOut: .dependencyTimeout
            case .shuttingDown: .kmsInternal
            case .certificateRefused(let refusal): refusal.isFinal ? .accessDenied : .kmsInternal
            }
        self.init(code, String(String(buffer: rejection.standardResponse.body).dropLast()))
    }

    /// Clients retry after a status of 500 or more, and after throttling.
    package var status: HTTPResponseStatus {
        switch code {
        case .kmsInternal: .internalServerError
        case .dependencyTimeout: .serviceUnavailable
        default: .badRequest
        }
    }

    /// The whole answer.
    package func response(requestID: String = HTTPRequestID.random()) -> HTTPResponse {
        let body = JSON(["__type": .string(code.rawValue), "message": .string(message)])
        return AWSResponse.make(body, status: status, requestID: requestID)
    }
}
