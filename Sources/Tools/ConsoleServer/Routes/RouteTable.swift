extension Route {
    /// Each page has a file with its routes, and a line here.
    private static let pages: [[Route]] = [
        SessionRoutes.all,
        MapRoutes.all,
        KeyRoutes.all,
        SecretRoutes.all,
        LeaseRoutes.all,
        AccessRoutes.all,
        PartnerRoutes.all,
        ApprovalRoutes.all,
        AuditRoutes.all,
        HealthRoutes.all,
    ]

    private static let byName = Dictionary(pages.joined().map { ($0.name, $0) }) { first, _ in first }

    static func named(_ name: String) -> Route? { byName[name] }
}
