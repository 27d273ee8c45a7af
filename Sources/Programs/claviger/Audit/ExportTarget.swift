import Addressing
import Administration
import ArgumentParser
import AuditExport
import ClientAPI
import ProgramSupport

/// The options of `audit export` that say where records go.
struct ExportTarget: ParsableArguments {
    @Option(help: "The output format, with one record per line. Only json can be verified.") var format = AuditFormat
        .json
    @Option(help: "The file to write. With --cursor, the export appends to it.") var file: String?

    @Option(
        help: ArgumentHelp(
            "The URL of an HTTPS collector, which acknowledges the records that it receives.", valueName: "url"))
    var https: String?
    @Option(
        help: ArgumentHelp(
            "The CA certificates that verify the HTTPS collector (default: the system's).", valueName: "file"))
    var httpsCa: String?
    @Option(
        help: ArgumentHelp(
            "A directory with cert.pem and key.pem, the client certificate for the HTTPS collector.", valueName: "dir"))
    var httpsIdentity: String?
    @Option(help: ArgumentHelp("A file with the collector's token. It is read for each request.", valueName: "file"))
    var httpsTokenFile: String?
    @Option(
        help: ArgumentHelp(
            "A file with one `Name: value` header per line. It is read for each request.", valueName: "file"))
    var httpsHeaderFile: String?
    @Option(help: ArgumentHelp("The maximum size of a request (default: 524288).", valueName: "bytes"))
    var httpsMaxBytes: Int?
    @Flag(help: "Allows an http:// URL, which sends records and credentials without TLS.") var httpsPlain = false

    @Option(
        help: ArgumentHelp(
            "The address of a syslog collector. Syslog does not acknowledge records.", valueName: "host:port"))
    var syslog: String?
    @Option(help: ArgumentHelp("The CA certificates that verify the syslog collector.", valueName: "file"))
    var syslogCa: String?
    @Option(
        help: ArgumentHelp(
            "A directory with cert.pem and key.pem, the client certificate for the syslog collector.", valueName: "dir")
    )
    var syslogIdentity: String?
    @Flag(help: "Sends records to the syslog collector without TLS.") var syslogPlain = false
    @Option(
        help: ArgumentHelp(
            "The maximum size of a message. Larger records are sent in parts (default: 8096).", valueName: "bytes"))
    var syslogMaxBytes: Int?
    @Option(
        help: ArgumentHelp(
            "How long the exporter waits for the collector to refuse records (default: 3.5).", valueName: "seconds"),
        transform: DurationParser.fractionalSeconds)
    var syslogHold: Double?

    func validate() throws {
        let isOneTarget = [file, syslog, https].count { $0 != nil } <= 1
        try Self.require(isOneTarget, "--file, --syslog and --https cannot be combined")
        try validateSyslog()
        try validateHTTPS()
    }

    /// - Parameter isTracked: whether a cursor or metrics record what was delivered.
    func destination(resuming end: AuditCursor.FileEnd?, isTracked: Bool) throws -> any AuditDestination {
        if let file { return try FileDestination(file, format: format, resuming: end) }
        if let https {
            return try HTTPSDestination(
                Self.url(https), format: format, tls: CollectorTLS(authorities: httpsCa, identity: httpsIdentity),
                tokenFile: httpsTokenFile, headerFile: httpsHeaderFile,
                batchLimit: httpsMaxBytes ?? HTTPSDestination.defaultBatchLimit)
        }
        guard let syslog else { return ConsoleDestination(format: format, isChecked: isTracked) }
        let collector = try ClientEndpoint(typed: syslog, in: "--syslog")
        return try SyslogDestination(
            HostPort(host: collector.host, port: collector.port), format: format,
            tls: syslogPlain ? nil : CollectorTLS(authorities: syslogCa, identity: syslogIdentity),
            messageLimit: syslogMaxBytes ?? SyslogDestination.defaultMessageLimit,
            hold: .seconds(syslogHold ?? SyslogDestination.defaultHoldSeconds))
    }

    private func validateSyslog() throws {
        try Self.require(syslogIdentity == nil || syslogCa != nil, "--syslog-identity requires --syslog-ca")
        guard syslog != nil else {
            try Self.require(syslogCa == nil && !syslogPlain, "--syslog-ca and --syslog-plain require --syslog")
            let hasTuning = syslogMaxBytes != nil || syslogHold != nil
            return try Self.require(!hasTuning, "--syslog-max-bytes and --syslog-hold require --syslog")
        }
        try Self.require(syslogPlain == (syslogCa == nil), "--syslog requires --syslog-ca or --syslog-plain")
        try Self.require(format != .text, "an export to a collector requires the format json or ocsf")
        try Self.require(syslogMaxBytes, in: 1024...1_048_576, "--syslog-max-bytes must be from 1024 to 1048576")
        let isHoldValid = syslogHold.map { $0 >= 0.1 && $0 <= 120 } ?? true
        try Self.require(isHoldValid, "--syslog-hold must be from 0.1 to 120 seconds")
    }

    private func validateHTTPS() throws {
        let hasTLSOption = httpsCa != nil || httpsIdentity != nil
        guard let https else {
            let hasCredentials = httpsTokenFile != nil || httpsHeaderFile != nil
            let hasOption = hasTLSOption || hasCredentials || httpsMaxBytes != nil || httpsPlain
            return try Self.require(!hasOption, "the options that begin with --https- require --https")
        }
        if try Self.url(https).usesTLS {
            try Self.require(!httpsPlain, "--https-plain requires an http:// URL")
        } else {
            try Self.require(httpsPlain, "an http:// URL has no TLS; use https://, or allow it with --https-plain")
            try Self.require(!hasTLSOption, "--https-ca and --https-identity require an https:// URL")
        }
        try Self.require(
            format == .json || format == .ocsf, "an export to a collector requires the format json or ocsf")
        try Self.require(httpsMaxBytes, in: 1024...16_777_216, "--https-max-bytes must be from 1024 to 16777216")
    }

    private static func url(_ text: String) throws -> CollectorURL {
        do { return try CollectorURL(text) } catch { throw ValidationError(error.description) }
    }

    private static func require(_ condition: Bool, _ rule: String) throws {
        guard condition else { throw ValidationError(rule) }
    }

    private static func require(_ value: Int?, in range: ClosedRange<Int>, _ rule: String) throws {
        try require(value.map { range.contains($0) } ?? true, rule)
    }
}
