import FoundationEssentials
import KeyModel
import NIOCore
package import ServiceCore
import SwiftProtobuf
import UnaryGRPC

/// How a call is recorded that ends before its use case, or after that has written its record.
private enum RecordedMethod {
    /// Where a request names what it is about. It is always in field 1.
    enum Subject {
        case name
        /// The name in field 1 of a message. Of a batch's items the last one counts.
        case nestedName
        case ciphertext
        case nestedCiphertext
        case unnamed
    }

    /// By the last part of the method's path. Reads of the federation's condition are not recorded.
    static let all: [String: (action: Action, subject: Subject)] = {
        var methods: [String: (action: Action, subject: Subject)] = [
            "Decrypt": (.decrypt, .ciphertext), "DecryptBatch": (.decrypt, .nestedCiphertext),
        ]
        for (method, action) in named { methods[method] = (action, .name) }
        for (method, action) in nested { methods[method] = (action, .nestedName) }
        for (method, action) in unnamed { methods[method] = (action, .unnamed) }
        return methods
    }()

    /// The only methods that a partner's callers reach. A new method is closed to them unless it uses a key.
    /// Receipts name holders, custodians and other partners.
    static let openToPartners = Set(all.filter { Action.openToPartners.contains($0.value.action) }.keys)
        .subtracting(["GetReceipt", "SignReceipt"]).union(["Describe", "Pull"])

    private static let named: [String: Action] = [
        "PutSecret": .updateSecret, "GetSecret": .readSecret, "DescribeSecret": .describeSecret,
        "ListSecrets": .listSecrets, "ChangeSecretVersions": .deleteSecret, "ConfigureSecret": .configureSecret,
        "ImportSecret": .updateSecret, "GetSecretDefaults": .describeSecret, "SetSecretDefaults": .configureSecret,
        "ListSecretReceipts": .describeSecret, "SignSecretReceipt": .describeSecret,
        "GenerateSecret": .updateSecret, "ListSecretSchedules": .listSecrets, "StopSecretSchedule": .scheduleSecret,
        "PutSecretRule": .manageSecretRules, "ListSecretRules": .manageSecretRules,
        "RemoveSecretRule": .manageSecretRules,
        "ListKeyPairs": .listKeys, "SetKeyCertificate": .tagKey, "RemoveKeyCertificate": .tagKey,
        "FindKeyPair": .listKeys, "ChangeKeyPair": .tagKey, "ListIssuerCertificates": .listKeys,
        "ChangeIssuerCertificate": .tagKey, "RemoveIssuerCertificate": .tagKey,
        "AddMount": .manageMounts, "ListMounts": .manageMounts,
        "RegisterDatabase": .serveDatabase, "GetDatabaseWork": .serveDatabase, "ConfirmDatabaseWork": .serveDatabase,
        "ListDatabaseAccounts": .serveDatabase, "ListDatabases": .listLeases, "RemoveDatabase": .manageMounts,
        "ListLeases": .listLeases, "RevokeLeases": .revokeLease,
        "Encrypt": .encrypt, "CreateKey": .createKey, "DescribeKey": .describeKey, "ListKeys": .listKeys,
        "RotateKey": .rotateKey, "DisableKey": .disableKey, "EnableKey": .enableKey, "SetKeyTags": .tagKey,
        "PutPolicy": .putPolicy, "DeletePolicy": .putPolicy, "GetPolicy": .getPolicy, "ListPolicies": .getPolicy,
        "ExplainPolicy": .explainPolicy, "GetPublicKey": .getPublicKey, "Encapsulate": .encapsulate,
        "GenerateRandom": .generateRandom, "DeactivateKey": .deactivateKey, "CompromiseKey": .compromiseKey,
        "ScheduleDestruction": .scheduleDestruction, "CancelDestruction": .cancelDestruction, "DestroyKey": .destroyKey,
        "GetReceipt": .describeKey, "GetKeyUsage": .getKeyUsage, "SetKeyFloor": .setKeyFloor,
        "SetAutoRotation": .setRotation, "GetAutoRotation": .describeKey, "DescribeEpochs": .describeEpochs,
        "SetCachePolicy": .setCachePolicy, "GetCachePolicy": .describeKey,
        "RequestTurnover": .manageEpochs, "ConfigureTurnover": .manageEpochs, "AttestWipe": .manageEpochs,
        "SetApprovers": .setApprovers, "AdoptRule": .setApprovers, "ListApprovals": .listApprovals, "Vote": .approve,
        "CreateGrant": .createGrant, "ListGrants": .listGrants, "RevokeGrant": .revokeGrant, "SetLimit": .setLimit,
        "RemoveLimit": .setLimit, "ListLimits": .listLimits, "ReadAudit": .readAudit, "CreateReport": .createReport,
        "ReadReport": .createReport, "ListReportKeys": .createReport, "DescribeBackups": .describeBackups,
        "SetCustodians": .manageBackups, "SetDestination": .manageBackups, "ConfirmShareWipe": .manageBackups,
        "ReportShares": .manageBackups, "DeclareBackupInterval": .createBackup, "BeginBackup": .createBackup,
        "DescribeBackupRetention": .createBackup, "DescribeRestore": .restoreBackup, "AbandonRestore": .restoreBackup,
        "RepeatChanges": .restoreBackup, "FinishRedo": .restoreBackup, "OpenPlacement": .restoreBackup,
        "Recover": .recoverPlacement, "ListPublicKeys": .getPublicKey, "ImportKeyVersion": .importKey,
        "SignReceipt": .describeKey, "SetAlias": .tagKey, "RemoveAlias": .tagKey, "ListAliases": .listKeys,
        "SetKeyDescription": .tagKey, "ChangeKeyTags": .tagKey, "CreateCredential": .manageCredentials,
        "ListCredentials": .manageCredentials, "RevokeCredentials": .manageCredentials,
        "PutLoginMethod": .manageCredentials, "GetLoginMethod": .manageCredentials, "SetLoginKeys": .manageCredentials,
        "ListLoginMethods": .manageCredentials, "RemoveLoginMethod": .manageCredentials,
        "BindKmipCaller": .putPolicy, "UnbindKmipCaller": .putPolicy, "ListKmipBindings": .getPolicy,
        "AddPartner": .putPolicy, "RemovePartner": .putPolicy, "ListPartners": .getPolicy,
        "DescribeAsPartner": .getPolicy,
        "RevokeName": .putPolicy, "UnrevokeName": .putPolicy, "ListRevokedNames": .getPolicy,
        "DescribeReach": .getPolicy,
        "PublishKey": .publishKey, "RevokePublication": .revokePublication, "ListPublications": .listKeys,
        "AttestPartnerWipe": .manageEpochs, "SubscribeKey": .subscribeKey, "ListSubscriptions": .listKeys,
        "RemoveSubscription": .destroyKey, "Pull": .pullKeys,
        "ForgoRestore": .restoreBackup, "StartEmpty": .restoreBackup,
        "DescribeHistory": .recoverPlacement, "NoteBackup": .recoverPlacement,
        "RepeatWrites": .recoverPlacement, "AcknowledgeWarnings": .recoverPlacement, "AwaitSources": .recoverPlacement,
        "Conclude": .recoverPlacement, "StartMerge": .restoreBackup, "DiscardSource": .restoreBackup,
        "RecordCluster": .cancelDestruction, "ListClusterRecords": .getKeyUsage, "ForgetCluster": .scheduleDestruction,
    ]

    private static let nested: [String: Action] = [
        "DescribeTransitKey": .describeKey, "ImportTransitKey": .importKey, "ListTransitKeys": .listKeys,
        "EncryptBatch": .encrypt, "CreateKeys": .createKey, "Sign": .sign, "Verify": .verify,
        "GenerateMac": .generateMac, "VerifyMac": .verifyMac, "AsymmetricEncrypt": .asymmetricEncrypt,
        "AsymmetricDecrypt": .asymmetricDecrypt, "DeriveSharedSecret": .deriveSharedSecret, "Decapsulate": .decapsulate,
        "GenerateDataKey": .generateDataKey, "GenerateDataKeyPair": .generateDataKeyPair, "ReEncrypt": .reEncryptTo,
        "ImportKey": .importKey, "ExportKey": .exportKey, "CreateKeyPair": .createKey,
        "CreateLabelledKeyPair": .createKey, "AddIssuerCertificate": .tagKey,
    ]

    private static let unnamed: [String: Action] = [
        "PruneAudit": .pruneAudit, "ReadChunk": .createBackup, "FinishBackup": .createBackup,
        "BeginRestore": .restoreBackup, "StartRestore": .restoreBackup, "StartPartialRestore": .restoreBackup,
        "WriteChunk": .restoreBackup, "WritePartialChunk": .restoreBackup, "FinishRestore": .restoreBackup,
        "MergeChunk": .restoreBackup,
        "ApplyTopology": .applyTopology, "RemoveNode": .applyTopology, "TransferLeadership": .transferLeadership,
        "DrainNode": .manageNodes, "RejoinNode": .manageNodes, "FenceNode": .manageNodes, "IsolateNode": .manageNodes,
        "UpgradeCluster": .manageNodes, "Revoke": .manageNodes, "Unrevoke": .manageNodes,
        "RehearseRevocations": .manageNodes, "PrepareSilence": .manageNodes, "BeginSilence": .manageNodes,
        "EndSilence": .manageNodes, "SignDrillReport": .manageNodes,
    ]
}

extension UnaryCall {
    /// Some methods ask no policy, because every caller of our own trust domain may call them.
    func requireMethodOpenToCaller() throws(KMSError) {
        guard peer.voucher != nil, !RecordedMethod.openToPartners.contains(methodName(inPath: method)) else { return }
        throw KMSError(
            .permissionDenied,
            "\(peer.identity ?? "") is refused \(methodName(inPath: method)): the principals of a partner can only use "
                + "and describe keys")
    }

    package func refusedCall() -> RefusedCall? {
        guard let recorded = RecordedMethod.all[methodName(inPath: method)] else { return nil }
        let subject = Self.subject(recorded.subject, of: Array(message.readableBytesView))
        return RefusedCall(recorded.action, subject: subject)
    }

    /// Empty where the request cannot be decoded.
    private static func subject(_ place: RecordedMethod.Subject, of request: [UInt8]) -> String {
        func firstField(of message: [UInt8]) -> [UInt8] {
            (try? Google_Protobuf_BytesValue(serializedBytes: message)).map { Array($0.value) } ?? []
        }
        return switch place {
        case .name: String(decoding: firstField(of: request), as: UTF8.self)
        case .nestedName: String(decoding: firstField(of: firstField(of: request)), as: UTF8.self)
        case .ciphertext: RefusedCall.placement(ofCiphertext: firstField(of: request))
        case .nestedCiphertext: RefusedCall.placement(ofCiphertext: firstField(of: firstField(of: request)))
        case .unnamed: ""
        }
    }
}
