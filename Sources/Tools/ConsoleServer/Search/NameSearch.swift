import ClientAPI

/// One step of a search through a list that nodes give out page by page, and in which they can only seek to a name.
///
/// A step is short, so that the browser can show what was found so far, and stop asking when the user leaves.
struct NameSearch {
    struct Step<Row: Encodable>: Encodable {
        var rows: [Row] = []
        /// Absent at the end of the list.
        var next: String?
        var examined = 0
    }

    static let fields = ["contains", "after", "limit"]
    private static let stepTime = Duration.milliseconds(250)
    private static let largestPage = 1000

    private let wanted: String?
    private let after: String
    private let limit: Int

    init(_ call: RouteCall) throws(ClientError) {
        wanted = try call.optionalText("contains")?.lowercased()
        after = try call.optionalText("after") ?? ""
        limit = try call.number("limit", in: 1...200) ?? 50
    }

    var isFiltered: Bool { wanted != nil }

    /// - Parameters:
    ///   - page: gets a page's token and size, and returns an empty token after the last page.
    ///   - token: that of the page behind an item.
    ///   - texts: where the wanted text may stand.
    func step<Item, Row>(
        page: (String, UInt32) async throws -> (items: [Item], next: String), token: (Item) -> String,
        texts: (Item) -> [String], row: (Item) -> Row
    ) async throws -> Step<Row> {
        let end = ContinuousClock.now + Self.stepTime
        var step = Step<Row>()
        var position = after
        repeat {
            // One item more tells whether a full page is the last.
            let (items, next) = try await page(position, UInt32(isFiltered ? Self.largestPage : limit + 1))
            for item in items {
                let matches = wanted.map { wanted in texts(item).contains { $0.lowercased().contains(wanted) } } ?? true
                if matches, step.rows.count == limit { return step }
                if matches { step.rows.append(row(item)) }
                step.examined += 1
                step.next = token(item)
            }
            step.next = next.isEmpty ? nil : next
            guard next.isEmpty || !next.utf8.elementsEqual(position.utf8) else {
                throw ClientError(.internalError, "the node's pages of the list do not advance")
            }
            position = next
        } while !position.isEmpty && .now < end
        return step
    }
}
