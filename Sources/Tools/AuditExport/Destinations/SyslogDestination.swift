package import Addressing
package import Administration
package import AuditFormats
import NIOCore
import ProgramSupport

/// A syslog collector over TLS (RFC 5425) or plain TCP (RFC 6587), with octet counting.
///
/// Syslog acknowledges nothing, and a collector or proxy that refuses records just closes the connection. So records
/// count only if the collector keeps the connection open for a while, and closes it in order because the exporter
/// ended it. One that dies with unread bytes resets it.
package final class SyslogDestination: AuditDestination {
    /// rsyslog's default, which is a little below the 8192 bytes that RFC 5425 recommends.
    package static let defaultMessageLimit = 8096
    /// HAProxy retries a collector that is down for 3 seconds by default.
    package static let defaultHoldSeconds = 3.5
    /// The time that a refusal of the last records gets to arrive.
    private static let silence = Duration.milliseconds(500)
    /// A close within this time is taken as the answer to the exporter's.
    private static let promptClose = Duration.milliseconds(400)

    private let collector: HostPort
    private let format: AuditFormat
    private let tls: CollectorTLS?
    private let messageLimit: Int
    private let hold: Duration
    private var connection: SyslogConnection?
    /// Until when the collector must keep `connection` open, by its first and by its last records.
    private var holdEnd = ContinuousClock.now
    private var silenceEnd = ContinuousClock.now
    private var hasReportedParts = false

    /// Without `tls` the connection is plain.
    package init(_ collector: HostPort, format: AuditFormat, tls: CollectorTLS?, messageLimit: Int, hold: Duration)
        throws
    {
        self.collector = collector
        self.format = format
        self.tls = tls
        self.messageLimit = messageLimit
        self.hold = hold
        _ = try tls?.context()
    }

    package var isConfirmationDue: Bool { connection == nil || holdEnd <= .now }

    package func deliver(_ records: [ExportedRecord]) async throws {
        let frames = frames(of: records)
        do {
            if let connection {
                try await connection.send(frames)
            } else {
                let opened = try await SyslogConnection.open(to: collector, tls: try tls?.context())
                try await opened.send(frames)
                connection = opened
                holdEnd = .now + hold
            }
            silenceEnd = .now + min(hold, Self.silence)
        } catch {
            connection = nil
            throw failure(error)
        }
    }

    package func confirm() async throws {
        guard let used = connection.take() else { return }
        do {
            try await used.requireOpen(until: max(holdEnd, silenceEnd))
            guard try await used.finish() > Self.promptClose else { return }
            // A late close is a slow collector's, or that of a proxy that has given up on reaching its collector. Only
            // the proxy also closes a connection that the exporter leaves open for as long.
            let lifetime = ContinuousClock.now - used.opened
            let probe = try await SyslogConnection.open(to: collector, tls: try tls?.context())
            try await probe.requireOpen(until: .now + lifetime + .seconds(1))
        } catch {
            throw failure(error)
        }
    }

    private func frames(of records: [ExportedRecord]) -> ByteBuffer {
        var frames = ByteBuffer()
        for record in records {
            let messages = record.syslog(carrying: format == .ocsf ? record.ocsf : record.json, limit: messageLimit)
            if messages.count > 1, !hasReportedParts {
                hasReportedParts = true
                Console.complain(
                    "claviger: record \(PrintableText.escaped(record.log)):\(record.sequence) has more than "
                        + "\(messageLimit) bytes, so it and others like it are sent in parts; see --syslog-max-bytes")
            }
            for message in messages { frames.writeString("\(message.utf8.count) \(message)") }
        }
        return frames
    }

    private func failure(_ error: any Error) -> DeliveryFailure {
        let cause = ConnectionTrouble.cause(of: error, option: "--syslog")
        return DeliveryFailure(description: "the collector at \(collector) failed: \(cause)")
    }
}
