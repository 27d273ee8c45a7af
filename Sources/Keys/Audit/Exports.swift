// Whoever writes or reads a log needs its records.
@_exported import AuditFormats
