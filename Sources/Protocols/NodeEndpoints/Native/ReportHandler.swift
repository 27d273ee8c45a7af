import ClientAPI
import Compliance
package import ComplianceOperations
import FoundationEssentials
package import KeyModel
package import NIOCore
import ServiceCore
package import Serving
import SwiftProtobuf
package import UnaryGRPC

/// Serves reports and signed receipts.
package struct ReportHandler: NativeHandler {
    package let methods = ReportMethod.allCases.map(\.path)
    private let reports: ReportService
    private let receipts: ReceiptService

    package init(reports: ReportService, receipts: ReceiptService) {
        self.reports = reports
        self.receipts = receipts
    }

    package func exemptions(of method: String) -> ServedOperation.Exemptions { .drill }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let method = ReportMethod.allCases[call.methodIndex]
        return try encode(await answer(method, call, in: call.context()))
    }

    private func answer(
        _ method: ReportMethod, _ call: UnaryCall, in context: RequestContext
    ) async throws(KMSError) -> any Message {
        switch method {
        case .createReport:
            let request: Claviger_V1_CreateReportRequest = try decode(call)
            guard let kind = Report.Kind(rawValue: request.kind) else {
                throw KMSError(.invalidRequest, "the kind of a report is residency, keys, access or crypto-inventory")
            }
            let format = try Self.format(named: request.format)
            let id = try await reports.create(
                kind, as: format, of: request.placement, tenant: request.tenant, policy: request.policy,
                sizeLimit: request.sizeLimit, in: context)
            return Claviger_V1_CreateReportResponse.with {
                $0.id = .init(id)
                $0.node = reports.node
            }
        case .readReport:
            let request: Claviger_V1_ReadReportRequest = try decode(call)
            let page = try await reports.read(
                Array(request.id), of: request.placement, from: request.offset, in: context)
            return Claviger_V1_ReadReportResponse.with {
                guard let page else { return }
                $0.data = .init(page.bytes)
                $0.size = UInt64(page.size)
                $0.findingCount = UInt64(page.findingCount)
            }
        case .listReportKeys:
            let request: Claviger_V1_ListReportKeysRequest = try decode(call)
            let (keys, missing) = try await reports.publicKeys(of: request.placement, in: context)
            return Claviger_V1_ListReportKeysResponse.with {
                $0.holders = keys.map { key in
                    .with {
                        $0.node = key.node
                        $0.publicKeys = .init(key.publicKeys)
                    }
                }
                $0.missing = missing
            }
        case .signReceipt:
            let request: Claviger_V1_SignReceiptRequest = try decode(call)
            let format = try Self.format(named: request.format)
            let version = request.hasVersion ? KeyVersionNumber(request.version) : nil
            let document = try await receipts.document(for: request.name, version: version, as: format, in: context)
            return Claviger_V1_SignReceiptResponse.with { $0.document = .init(document) }
        }
    }

    static func format(named name: String) throws(KMSError) -> ReportFormat {
        guard let format = ReportFormat(rawValue: name) else {
            throw KMSError(.invalidRequest, "the format of a report or a receipt is text, json, html or csv")
        }
        return format
    }
}
