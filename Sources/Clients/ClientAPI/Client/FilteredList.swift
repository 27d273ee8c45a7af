/// A page of a list from which policies can hide entries.
protocol FilteredList {
    /// Whether policies may hide entries from this caller. Nodes before 0.4 never say so.
    var partial: Bool { get }
}

extension Claviger_V1_ListAliasesResponse: FilteredList {}
extension Claviger_V1_ListClusterRecordsResponse: FilteredList {}
extension Claviger_V1_ListDatabasesResponse: FilteredList {}
extension Claviger_V1_ListKeysResponse: FilteredList {}
extension Claviger_V1_ListLeasesResponse: FilteredList {}
extension Claviger_V1_ListPublicationsResponse: FilteredList {}
extension Claviger_V1_ListSecretSchedulesResponse: FilteredList {}
extension Claviger_V1_ListSecretsResponse: FilteredList {}
extension Claviger_V1_ListSubscriptionsResponse: FilteredList {}
