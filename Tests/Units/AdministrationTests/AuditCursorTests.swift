import Administration
import ClientAPI
import Testing

@Suite("Cursors of exporters")
struct AuditCursorTests {
    @Test func hiddenRecordsAreRememberedForTheirSourceEvenWhenItsLogBeginsAnew() {
        let source = AuditSource(node: "west", placement: "eu")
        let place = AuditCursor.Place(AuditSource.Page(), sequence: 10)
        var cursor = AuditCursor()
        cursor[source] = place
        #expect(!cursor.hasPassedHiddenRecords(of: source))

        cursor.noteHiddenRecords(of: source, before: place)
        cursor[source] = nil
        #expect(cursor.hasPassedHiddenRecords(of: source))
        #expect(!cursor.hasPassedHiddenRecords(of: AuditSource(node: "north", placement: "eu")))
    }
}
