import NIOCore
import NIOHPACK
import Synchronization

/// The states of streams and their windows (RFC 9113, sections 5.1 and 6.9). What is thrown ends the connection.
extension ServerConnection {
    func receive(_ frame: HTTP2FrameReader.Frame) throws(HTTP2Code) {
        switch frame {
        case .headers(let stream, let headers, let isLast):
            try receiveHeaders(headers, on: stream, isLast: isLast)
        case .oversizedHeaders(let stream, let isLast):
            try receiveHeaders(nil, on: stream, isLast: isLast)
        case .data(let stream, let piece, let length, let isLast):
            try receiveData(piece, length: length, on: stream, isLast: isLast)
        case .reset(let stream):
            if try call(on: stream) != nil { streamClosed(stream) }
        case .windowUpdate(let stream, let increment):
            try widenWindow(of: stream, by: increment)
        case .settings(let initialWindow, let changesHeaderTable):
            try countControlFrame()
            if let initialWindow { try changeInitialWindow(to: initialWindow) }
            if changesHeaderTable { output.frames.mustResizeTable = true }
            output.frames.acknowledgeSettings()
            greeted()
        case .ping(let data, let isAck):
            try countControlFrame()
            if isAck {
                receivePingAck(data)
            } else if !withholdsAnswer(to: nil) {
                output.frames.ping(data, isAck: true)
            }
        case .ignored:
            try countControlFrame()
        }
    }

    /// Nil for a closed stream, whose frames may have crossed a reset and are dropped. Throws for one that never was.
    private func call(on stream: UInt32) throws(HTTP2Code) -> UnaryCall? {
        guard stream % 2 == 1, stream <= highestStream else { throw .protocolError }
        return calls[stream]
    }

    private func countControlFrame() throws(HTTP2Code) {
        guard controlFrames.admit(at: .now()) else { throw .enhanceYourCalm }
    }

    /// Ends a stream from here.
    func reset(_ stream: UInt32, _ code: HTTP2Code) {
        output.frames.reset(stream, code)
        markDirty()
        streamClosed(stream)
    }

    /// Ends a stream on which the client broke the protocol.
    private func reject(_ stream: UInt32, _ code: HTTP2Code) throws(HTTP2Code) {
        reset(stream, code)
        try countControlFrame()
    }

    /// `headers` is nil if they are above the limit. Nothing reads the fields of trailers, so those may be too many.
    private func receiveHeaders(_ headers: HPACKHeaders?, on stream: UInt32, isLast: Bool) throws(HTTP2Code) {
        guard stream % 2 == 1 else { throw .protocolError }
        guard stream > highestStream else {
            return try receiveTrailers(headers ?? HPACKHeaders(), on: stream, isLast: isLast)
        }
        highestStream = stream
        guard !withholdsAnswer(to: headers?.first(name: ":path")) else { return }
        try open(stream, headers, isLast: isLast)
    }

    private func open(_ id: UInt32, _ headers: HPACKHeaders?, isLast: Bool) throws(HTTP2Code) {
        guard calls.count < configuration.maximumStreams else { return try reject(id, .refusedStream) }
        var stream = ServerStream(id: id)
        if let headers {
            guard let fields = RequestFields(headers) else { return try reject(id, .protocolError) }
            stream.announcedBytes = fields.contentLength
        }
        guard stream.admit(0, isLast: isLast) else { return try reject(id, .protocolError) }
        guard lifetime.takesCalls, abandonedCalls.load(ordering: .relaxed) < configuration.maximumAbandonedCalls else {
            // The caller may repeat it: no service has heard of it.
            return reset(id, .refusedStream)
        }
        lastTakenStream = id
        begin(stream, headers)
    }

    /// Only their end of stream matters.
    private func receiveTrailers(_ headers: HPACKHeaders, on stream: UInt32, isLast: Bool) throws(HTTP2Code) {
        let areTrailers = isLast && RequestFields.areTrailers(headers)
        guard let call = calls[stream] else {
            // Anything but trailers that crossed a reset is a request with a used id.
            guard areTrailers else { throw .protocolError }
            return try countControlFrame()
        }
        guard !call.stream.isRequestEnded else { return try reject(stream, .streamClosed) }
        guard areTrailers, call.stream.admit(0, isLast: true) else { return try reject(stream, .protocolError) }
        if call.stream.isReplyEnded {
            streamClosed(stream)
        } else if call.body == .arriving {
            complete(call)
        }
    }

    private func receiveData(_ piece: ByteBuffer, length: Int, on stream: UInt32, isLast: Bool) throws(HTTP2Code) {
        let call = try call(on: stream)
        // The connection's window runs out only in a pause. `maximumBufferedBytes` bounds a client that ignores it.
        unacknowledgedBytes += length
        acknowledgeData()
        guard let call else { return }
        guard !call.stream.isRequestEnded else { return try reject(stream, .streamClosed) }
        call.stream.receivedBytes += length
        guard call.stream.receivedBytes <= configuration.streamWindow else {
            return try reject(stream, .flowControlError)
        }
        guard call.stream.admit(piece.readableBytes, isLast: isLast) else { return try reject(stream, .protocolError) }
        if isLast, call.stream.isReplyEnded { return streamClosed(stream) }
        if !isLast { returnPadding(length - piece.readableBytes, of: call) }
        receive(piece, of: call, isLast: isLast)
    }

    /// Padding counts against the window (section 6.1), which has room for the message only.
    private func returnPadding(_ bytes: Int, of call: UnaryCall) {
        call.stream.paddingBytes += bytes
        guard call.stream.paddingBytes >= ServerStream.paddingStep else { return }
        let padding = exchange(&call.stream.paddingBytes, with: 0)
        call.stream.receivedBytes -= padding
        output.frames.windowUpdate(padding, on: call.stream.id)
    }

    /// The setting moves the window of every open stream, and must lift none above the maximum (section 6.9.2).
    private func changeInitialWindow(to window: Int) throws(HTTP2Code) {
        let room = HTTP2FrameReader.largestWindow - window
        let overflows = window > output.initialStreamWindow && calls.values.contains { $0.stream.credit > room }
        guard !overflows else { throw .flowControlError }
        output.initialStreamWindow = window
    }

    private func widenWindow(of stream: UInt32, by increment: Int) throws(HTTP2Code) {
        if stream == 0 {
            guard increment > 0 else { throw .protocolError }
            output.window += increment
            guard output.window <= HTTP2FrameReader.largestWindow else { throw .flowControlError }
        } else if let call = try call(on: stream) {
            guard increment > 0 else { return try reject(stream, .protocolError) }
            call.stream.credit += increment
            if output.initialStreamWindow + call.stream.credit > HTTP2FrameReader.largestWindow {
                try reject(stream, .flowControlError)
            }
        }
    }
}
