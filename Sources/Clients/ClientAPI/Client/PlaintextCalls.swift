import NIOCore
import SwiftProtobuf
import UnaryGRPC

/// The calls that a holder serves only if the placement's `servePlaintextAt` covers its region.
enum PlaintextCalls {
    /// The paths of their methods. A client sends them to no other holder.
    static let methods: Set<String> = {
        let ciphers = [KeyMethod.encrypt, KeyMethod.decrypt, KeyMethod.encryptBatch, KeyMethod.decryptBatch]
        let secrets: [SecretMethod] = [.putSecret, .getSecret, .importSecret, .generateSecret]
        let others = [TransitMethod.importTransitKey.path]
        return Set(ciphers + CryptoMethod.allCases.map(\.path) + secrets.map(\.path) + others)
    }()

    /// Whether the node refuses only because of its own region. Every holder would see any other violation too.
    static func isRefusal(_ status: GRPCStatus) -> Bool { ClientError(status).reason == ReasonName.plaintextServedAt }

    /// Such a refusal, if the reply is that of a batch in which every item has failed and one has failed so.
    static func refusal(inReply reply: ByteBuffer, to method: String) -> GRPCStatus? {
        let statuses: [Claviger_V1_ItemStatus]?
        switch method {
        case KeyMethod.encryptBatch:
            let batch = try? Claviger_V1_EncryptBatchResponse(serializedBytes: Array(reply.readableBytesView))
            statuses = batch?.items.map(\.status)
        case KeyMethod.decryptBatch:
            let batch = try? Claviger_V1_DecryptBatchResponse(serializedBytes: Array(reply.readableBytesView))
            statuses = batch?.items.map(\.status)
        default:
            return nil
        }
        guard let statuses, statuses.allSatisfy({ !$0.reason.isEmpty }) else { return nil }
        return statuses.map(\.grpcStatus).first(where: isRefusal)
    }
}
