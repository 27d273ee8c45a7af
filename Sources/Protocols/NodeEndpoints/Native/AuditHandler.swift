import AuditFormats
package import AuditOperations
import ClientAPI
import FoundationEssentials
package import KeyModel
package import NIOCore
package import Serving
import SwiftProtobuf
package import UnaryGRPC

/// Serves calls about this node's audit log.
package struct AuditHandler: NativeHandler {
    package let methods = AuditMethod.allCases.map(\.path)

    private let service: AuditService
    private let node: String

    package init(service: AuditService, node: String) {
        self.service = service
        self.node = node
    }

    package func exemptions(of method: String) -> ServedOperation.Exemptions { .drill }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let method = AuditMethod.allCases[call.methodIndex]
        let context = try call.context()
        switch method {
        case .read:
            let page = try await service.read(AuditQuery(try decode(call)), in: context)
            var reply = Claviger_V1_ReadAuditResponse()
            reply.records = page.records.map { Data($0.bytes) }
            reply.next = page.next
            reply.truncated = page.hasMore
            reply.node = node
            reply.log = Data(page.log)
            reply.first = page.first
            reply.last = page.last
            reply.partial = page.isPartial
            reply.firstTime = page.firstTime
            reply.missing = page.missing.map { numbers in
                var range = Claviger_V1_ReadAuditResponse.RecordRange()
                range.first = numbers.lowerBound
                range.last = numbers.upperBound
                return range
            }
            reply.recordsTraces = page.recordsTraces
            return try encode(reply)
        case .heads:
            let request: Claviger_V1_AuditHeadsRequest = try decode(call)
            var reply = Claviger_V1_AuditHeadsResponse()
            for (anchor, isHolder) in try await service.heads(of: request.placement, fresh: request.fresh, in: context)
            {
                var head = Claviger_V1_AuditHeadsResponse.Head()
                head.replica = anchor.replica
                head.publicKeys = Data(anchor.publicKeys)
                head.isHolder = isHolder
                head.statement = Data(anchor.statement)
                head.signature = Data(anchor.signature)
                reply.heads.append(head)
            }
            return try encode(reply)
        case .prune:
            let request: Claviger_V1_PruneAuditRequest = try decode(call)
            let result = try await service.prune(
                before: request.before, olderThan: request.hasOlderThanMs ? request.olderThanMs : nil,
                continues: request.continues, in: context)
            var reply = Claviger_V1_PruneAuditResponse()
            reply.first = result.removed?.lowerBound ?? 0
            reply.last = result.removed?.upperBound ?? 0
            reply.keptFrom = result.keeper?.keptFrom ?? 0
            reply.keptBy = result.keeper?.placement.rawValue ?? ""
            return try encode(reply)
        }
    }
}

extension AuditQuery {
    fileprivate init(_ request: Claviger_V1_ReadAuditRequest) {
        self.init()
        placement = request.placement
        after = request.after
        through = request.through
        newestFirst = request.newestFirst
        limit = Int(request.limit)
        jurisdictions = request.jurisdictions
        acceptsPartial = request.acceptsPartial
        let wanted = request.conditions
        filter.since = wanted.since
        filter.until = wanted.until
        filter.omitsHeads = wanted.omitsHeads
        filter.action = wanted.action
        filter.principal = wanted.principal
        filter.outcome = wanted.outcome
        filter.tenant = wanted.tenant
        filter.keyName = wanted.keyName
        filter.requestID = wanted.requestID
        filter.anyOf = [
            .action: wanted.actions, .principal: wanted.principals, .tenant: wanted.tenants, .key: wanted.keyNames,
            .outcome: wanted.outcomes, .requestID: wanted.requestIds, .traceID: wanted.traceIds,
        ].filter { !$0.value.isEmpty }
    }
}
