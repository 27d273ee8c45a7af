extension Route {
    /// Each page has a file with its routes, and a line here.
    private static let pages: [[Route]] = [
        SessionRoutes.all,
        MapRoutes.all,
        AccessRoutes.all,
        ApprovalRoutes.all,
        HealthRoutes.all,
    ]

    private static let byName = Dictionary(pages.joined().map { ($0.name, $0) }) { first, _ in first }

    static func named(_ name: String) -> Route? { byName[name] }
}
