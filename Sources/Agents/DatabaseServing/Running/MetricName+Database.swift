import Telemetry

/// The metrics of `claviger-database`.
extension MetricName {
    static let databaseContact = "claviger_database_contact"
    static let databaseSteps = "claviger_database_steps_total"
    static let databaseMissingAccounts = "claviger_database_missing_accounts_total"
    static let databaseSweepTime = "claviger_database_sweep_timestamp_seconds"
    static let databaseRotations = "claviger_database_rotations_total"
    static let databaseFailingRotations = "claviger_database_failing_rotations"
    static let databaseMissingRights = "claviger_database_missing_rights"
    static let databaseCertificateExpiry = "claviger_database_certificate_expiry_timestamp_seconds"
}
