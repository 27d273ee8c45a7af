import NIOCore

/// The way out of one connection.
struct ConnectionOutput {
    /// Bytes gathered before the socket is asked whether it takes more.
    static let burstBytes = 64 << 10

    var frames = HTTP2FrameWriter()
    var window = 65_535
    var initialStreamWindow = 65_535
    /// The calls with an unsent part, the oldest first. `HeldReplyLimits` bounds them.
    var waiting: [UnaryCall] = []
    var isWritable = true
    var isDirty = false

    /// Bytes of DATA that may be written on a stream now, in one frame.
    func room(for stream: ServerStream) -> Int {
        guard isWritable, frames.count < Self.burstBytes else { return 0 }
        return min(window, initialStreamWindow + stream.credit, HTTP2FrameReader.largestFrame)
    }
}

extension ServerConnection {
    func write(_ reply: UnaryReply, to call: UnaryCall) {
        guard context != nil, !call.isReplied, isOpen(call) else { return }
        call.isReplied = true
        guard !withholdsAnswer(to: call.method) else { return streamClosed(call.stream.id) }
        controlFrames.forget()
        markDirty()
        switch reply {
        case .message(let message) where message.readableBytes <= configuration.maximumReplyBytes:
            write(message, to: call)
        case .message:
            endReply(of: call, with: Self.trailersOnly(GRPCStatus(.resourceExhausted, "the reply is too large")))
        case .failure(let status):
            endReply(of: call, with: Self.trailersOnly(status))
        }
    }

    private func write(_ message: ByteBuffer, to call: UnaryCall) {
        let size = 5 + message.readableBytes
        guard size <= output.room(for: call.stream) else { return hold(message, for: call) }
        output.frames.headers(HTTP2FrameWriter.replyHeaders, on: call.stream.id, isLast: false)
        output.window -= size
        output.frames.message(message, on: call.stream.id)
        endReply(of: call, with: HTTP2FrameWriter.okTrailers)
    }

    /// Writes the last header block of a reply.
    func endReply(of call: UnaryCall, with block: [UInt8]) {
        output.frames.headers(block, on: call.stream.id, isLast: true)
        call.stream.isReplyEnded = true
        if call.stream.isRequestEnded { streamClosed(call.stream.id) }
    }

    static func trailersOnly(_ status: GRPCStatus) -> [UInt8] { HTTP2FrameWriter.replyHeaders + trailers(status) }

    static func trailers(_ status: GRPCStatus) -> [UInt8] {
        var fields = [("grpc-status", String(status.code.rawValue))]
        if !status.message.isEmpty { fields.append(("grpc-message", StatusMessage.encode(status.message))) }
        if status.code == .unimplemented { fields.append(("grpc-accept-encoding", "identity")) }
        if !status.wasProcessed { fields.append(GRPCStatus.unprocessedTrailer) }
        fields += MetadataLimits.sendable(status.metadata)
        return fields.flatMap(HTTP2FrameWriter.field)
    }

    /// Gives each waiting reply one frame in turn, so that a large one does not hold up the others.
    private func writeWaiting() {
        var hasWritten = true
        while hasWritten, !output.waiting.isEmpty {
            hasWritten = false
            var served: [UnaryCall] = []
            for call in exchange(&output.waiting, with: []) {
                guard let left = call.stream.unsent?.readableBytes else { continue }
                let size = min(left, output.room(for: call.stream))
                guard size > 0, let piece = call.stream.unsent?.readSlice(length: size) else {
                    output.waiting.append(call)
                    continue
                }
                hasWritten = true
                output.window -= size
                call.stream.credit -= size
                call.stream.progress.sentBytes += size
                backlog.progress.sentBytes += size
                backlog.unreportedBytes += size
                output.frames.data(piece, on: call.stream.id)
                if size < left {
                    served.append(call)
                } else {
                    releaseReply(of: call)
                    endReply(of: call, with: HTTP2FrameWriter.okTrailers)
                }
            }
            output.waiting += served
        }
    }

    /// Within a read, its end flushes; otherwise the end of the tick does.
    func markDirty() {
        guard !isReading, !output.isDirty else { return }
        output.isDirty = true
        loop.markDirty(self)
    }

    /// Sends what was gathered, and of the waiting replies as much as the windows and the socket take.
    func flush() {
        output.isDirty = false
        while let context {
            writeWaiting()
            guard output.frames.count > 0 else { break }
            context.writeAndFlush(wrapOutboundOut(output.frames.take()), promise: nil)
        }
        if !isGivenUp { settleBacklog() }
    }
}
