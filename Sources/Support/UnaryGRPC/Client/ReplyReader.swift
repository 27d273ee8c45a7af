package import NIOCore
package import NIOHPACK

/// Reads the answer to one call: headers, one message, trailers. For what a proxy sends instead it finds the status
/// that gRPC's documents give.
package struct ReplyReader {
    private var httpStatus: String?
    private var assembler: MessageAssembler

    package init(limit: Int) { assembler = MessageAssembler(limit: limit) }

    /// Takes headers or trailers. Nil while the outcome is open.
    package mutating func receive(_ headers: HPACKHeaders, isLast: Bool) -> Result<ByteBuffer, GRPCStatus>? {
        if httpStatus == nil {
            let status = headers.first(name: ":status") ?? ""
            // Informational: the answer itself comes later.
            if status.hasPrefix("1"), !isLast { return nil }
            httpStatus = status
        }
        if let text = headers.first(name: "grpc-status") { return outcome(text, headers) }
        // A gRPC server sends its status at the end, a proxy never.
        let type = headers.first(name: "content-type")
        let isGRPC = type?.hasPrefix("application/grpc") ?? (httpStatus == "200")
        return isGRPC && !isLast ? nil : .failure(withoutStatus(type))
    }

    /// Takes a piece of the body. Nil while the outcome is open.
    package mutating func receive(_ piece: ByteBuffer, isLast: Bool) -> Result<ByteBuffer, GRPCStatus>? {
        let problem = assembler.append(piece)
        guard httpStatus == "200" else { return isLast || problem != nil ? .failure(withoutStatus(nil)) : nil }
        if let problem { return .failure(GRPCStatus(.internal, "bad reply: \(problem.message)")) }
        return isLast ? .failure(GRPCStatus(.internal, "the reply ended without a status")) : nil
    }

    private mutating func outcome(_ text: String, _ trailers: HPACKHeaders) -> Result<ByteBuffer, GRPCStatus> {
        // `Int` would also read "+0" and "-0" as success.
        let isDigits = text.utf8.allSatisfy { $0 >= UInt8(ascii: "0") && $0 <= UInt8(ascii: "9") }
        guard isDigits, let number = Int(text) else {
            return .failure(GRPCStatus(.unknown, "the grpc-status is no number"))
        }
        if number == 0 { return assembler.finish().mapError { GRPCStatus(.internal, "bad reply: \($0.message)") } }
        var status = GRPCStatus(GRPCCode(rawValue: number) ?? .unknown)
        for (name, value, _) in trailers {
            if name == "grpc-message" {
                status.message = StatusMessage.decode(value)
            } else if name == GRPCStatus.unprocessedTrailer.name {
                status.wasProcessed = value != GRPCStatus.unprocessedTrailer.value
            } else if name != "content-type", MetadataLimits.isName(name), MetadataLimits.isValue(value),
                status.metadata.count < GRPCStatus.maximumMetadataEntries,
                value.utf8.count <= GRPCStatus.maximumMetadataBytes
            {
                status.metadata[name] = value
            }
        }
        return .failure(status)
    }

    private func withoutStatus(_ contentType: String?) -> GRPCStatus {
        let status = httpStatus ?? ""
        let code = GRPCCode(httpStatus: status)
        guard status == "200" else { return GRPCStatus(code, "HTTP status \(status)") }
        if let contentType, !contentType.hasPrefix("application/grpc") {
            return GRPCStatus(code, "the reply is not gRPC")
        }
        return GRPCStatus(code, "the reply has no grpc-status")
    }
}
