import Foundation
import Testing
import TimeFormats

struct TimeFormatsTests {
    @Test func `timestamps equal those of Foundation from 1950 to the year 9999`() {
        for seconds in stride(from: Int64(-631_152_000), through: 253_402_300_799, by: 25_000_003) {
            let expected = Date(timeIntervalSince1970: Double(seconds)).formatted(.iso8601)
            #expect(TimestampFormat.text(seconds: seconds) == expected)
        }
    }

    @Test func `a timestamp has three forms`() {
        #expect(TimestampFormat.text(seconds: 1_709_168_523) == "2024-02-29T01:02:03Z")
        #expect(TimestampFormat.text(seconds: 1_709_168_523, milliseconds: 7) == "2024-02-29T01:02:03.007Z")
        #expect(TimestampFormat.basicText(seconds: 1_709_168_523) == "20240229T010203Z")
    }

    @Test(arguments: ["", "5", "5d", "5ms", "5 s", " 5s", "1.5s", "1m30s", "5sec", "+5s", "-5s", "101s"])
    func `a file accepts only a whole number up to its limit with one of its units`(_ text: String) {
        #expect(DurationFormat.milliseconds(text, inOneOf: [.seconds, .minutes], maximumCount: 100) == nil)
    }

    @Test func `a duration of a file is read in milliseconds`() {
        #expect(DurationFormat.milliseconds("0100m", inOneOf: [.seconds, .minutes], maximumCount: 100) == 6_000_000)
        #expect(DurationFormat.milliseconds("+5s", inOneOf: [.seconds], allowsPlusSign: true) == 5000)
    }

    @Test func `a duration is written in the first unit that divides it`() {
        #expect(DurationFormat.text(milliseconds: 86_400_000, inFirstOf: [.hours, .minutes]) == "24h")
        #expect(DurationFormat.text(milliseconds: 5_400_000, inFirstOf: [.hours, .minutes]) == "90m")
        #expect(DurationFormat.text(milliseconds: 5000, inFirstOf: [.hours, .minutes]) == "5000ms")
    }
}
