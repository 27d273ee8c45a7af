import Testing

/// The suites that start a `Federation`. Their tests run one at a time, because each federation has many threads.
@Suite("On a federation", .serialized, .timeLimit(.minutes(5)))
struct OnFederation {}
