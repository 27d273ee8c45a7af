import TimeFormats

/// The pause that a busy service asks for in the headers of its answer.
package enum AskedPause {
    /// Azure and AWS have headers of their own, which count milliseconds.
    private static let headersOfMilliseconds = ["retry-after-ms", "x-ms-retry-after-ms", "x-amz-retry-after"]
    private static let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]

    /// Nil if no header has a valid pause. `now` counts seconds since 1970, and `header` gets names in lower case.
    package static func duration(now: Int64, header: (String) -> String?) -> Duration? {
        if let text = header("retry-after") {
            if let seconds = UInt32(text) { return .seconds(seconds) }
            if let end = seconds(ofDate: text) { return .seconds(max(end - now, 0)) }
        }
        return headersOfMilliseconds.compactMap { header($0).flatMap { UInt32($0) } }.first.map { .milliseconds($0) }
    }

    /// Reads `Mon, 23 Nov 2026 21:33:00 GMT`.
    private static func seconds(ofDate text: String) -> Int64? {
        let words = text.split(separator: " ").map(String.init)
        guard words.count == 6, words[5] == "GMT", let index = months.firstIndex(of: words[2]) else { return nil }
        let month = ("0" + String(index + 1)).suffix(2)
        return TimestampFormat.seconds(ofBasicText: "\(words[3])\(month)\(words[1])T\(words[4].filter { $0 != ":" })Z")
    }
}
