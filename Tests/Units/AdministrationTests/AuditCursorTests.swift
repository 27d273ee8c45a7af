import Administration
import ClientAPI
import Testing

@Suite("Cursors of exporters")
struct AuditCursorTests {
    private func page(next: Int64, isPartial: Bool) -> AuditSource.Page {
        var page = AuditSource.Page()
        page.next = next
        page.partial = isPartial
        return page
    }

    @Test func aCursorRemembersWhereItHasPassedHiddenRecords() {
        var place = AuditCursor.Place(after: page(next: 10, isPartial: false), from: nil)
        #expect(place.partial == nil)
        for (next, isPartial) in [(20, true), (30, true), (40, false)] as [(Int64, Bool)] {
            place = AuditCursor.Place(after: page(next: next, isPartial: isPartial), from: place)
        }
        #expect(place.sequence == 40)
        #expect(place.partial == 11...30)
    }

    @Test func aPartialPageThatPassesNothingHidesNothing() {
        let place = AuditCursor.Place(after: page(next: 10, isPartial: false), from: nil)
        #expect(AuditCursor.Place(after: page(next: 10, isPartial: true), from: place) == place)
    }
}
