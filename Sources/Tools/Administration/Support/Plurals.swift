extension BinaryInteger {
    /// The number with the words that agree with it: `1 key`, `2 keys`. The default plural adds an s.
    package func counted(_ singular: String, _ plural: String? = nil) -> String {
        "\(self) \(self == 1 ? singular : plural ?? singular + "s")"
    }
}
