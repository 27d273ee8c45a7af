import Testing

extension Tag {
    /// The test floods a node. That would starve its other calls, so `make verify` gives the test a core.
    @Tag static var flooding: Self
}
