import Testing
import Transport

@Suite struct CertificateReminderTests {
    private let day: Int64 = 86_400

    @Test func `a certificate is spoken of before its end, more often towards it, and once after it`() {
        let term = CertificateTerm(file: "cert.pem", begins: 0, ends: 100 * day)
        var reminder = CertificateReminder()
        let told = (0..<110).compactMap { reminder.due(term, at: Int64($0) * day).map { $0 / day } }
        #expect(told == [10, 5, 2, 1, 0])
    }

    @Test func `a renewed certificate starts anew, and one of an hour is spoken of minutes before`() {
        var reminder = CertificateReminder()
        let renewed = CertificateTerm(file: "a", begins: 3300, ends: 6900)
        let told = [
            reminder.due(CertificateTerm(file: "a", begins: 0, ends: 3600), at: 3300), reminder.due(renewed, at: 3300),
            reminder.due(renewed, at: 6800),
        ]
        #expect(told == [300, nil, 100])
    }

    @Test func `a long term is spoken of from 30 days on`() {
        var reminder = CertificateReminder()
        let term = CertificateTerm(file: "", begins: 0, ends: 3650 * day)
        let told = [reminder.due(term, at: 3600 * day), reminder.due(term, at: 3620 * day)]
        #expect(told == [nil, 30 * day])
    }
}
