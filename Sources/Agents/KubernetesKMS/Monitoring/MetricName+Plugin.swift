import Telemetry

/// The plugin's metrics. Each has the label `socket`.
extension MetricName {
    static let pluginCalls = "claviger_plugin_calls_total"
    static let pluginCallDuration = "claviger_plugin_call_duration_seconds"
    static let pluginCheckDuration = "claviger_plugin_check_duration_seconds"
    static let pluginHealth = "claviger_plugin_health"
    static let pluginProofAge = "claviger_plugin_proof_age_seconds"
    static let pluginKeyVersion = "claviger_plugin_key_version"
    static let pluginKeyInfo = "claviger_plugin_key_info"
    static let pluginLostVersions = "claviger_plugin_lost_versions_total"
    static let pluginFailovers = "claviger_plugin_failovers_total"
    static let pluginHolders = "claviger_plugin_holders"
    static let pluginReachableHolders = "claviger_plugin_reachable_holders"
    static let pluginCertificateStart = "claviger_plugin_certificate_start_timestamp_seconds"
    static let pluginCertificateExpiry = "claviger_plugin_certificate_expiry_timestamp_seconds"
    static let pluginIdentityRefused = "claviger_plugin_identity_refused"
}
