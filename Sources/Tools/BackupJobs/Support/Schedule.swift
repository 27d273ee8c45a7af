package import Administration
import ClientAPI
import FileFollowing
import Files
import ObjectStorage
import ProgramSupport

/// Repeats work on a schedule, in the foreground.
package enum Schedule {
    /// The intervals that a schedule can have, in milliseconds.
    package static let intervals: ClosedRange<Int64> = 60_000...366 * 86_400_000

    /// Runs until a signal ends the program. What fails is said, and tried again within a minute. A run that finds
    /// damaged credentials uses those of the run before.
    ///
    /// - Parameter endsIfMisconfigured: throws a failure that no retry mends, unless the work has succeeded before.
    ///   After a success the settings were right, and what has changed since may change back.
    package static func run(
        every period: PeriodArgument, endsIfMisconfigured: Bool = false, _ work: () async throws -> Void
    ) async throws -> Never {
        var pace = Pace(period: .milliseconds(period.milliseconds), endsIfMisconfigured: endsIfMisconfigured)
        let files = FileMemory(report: FileNews.tell)
        while true {
            let began = ContinuousClock.now
            var failure: (any Error)?
            do { try await FileMemory.$current.withValue(files) { try await work() } } catch { failure = error }
            let pause = try pace.pause(afterRunOf: .now - began, failure: failure)
            if let failure { Console.complain("claviger: \(failure)") }
            try await Task.sleep(for: pause)
        }
    }

    /// Decides when the next run begins, and whether there is one.
    package struct Pace {
        private static let longestPauseAfterFailure = Duration.seconds(60)

        private let period: Duration
        private let endsIfMisconfigured: Bool
        private var hasSucceeded = false

        package init(period: Duration, endsIfMisconfigured: Bool) {
            self.period = period
            self.endsIfMisconfigured = endsIfMisconfigured
        }

        /// The time from the end of a run to the next one. Throws the failure if it ends the schedule.
        package mutating func pause(afterRunOf length: Duration, failure: (any Error)?) throws -> Duration {
            let rest = max(.zero, period - length)
            guard let failure else {
                hasSucceeded = true
                return rest
            }
            if endsIfMisconfigured, !hasSucceeded, LastingFailure.isLasting(failure) { throw failure }
            return min(rest, Self.longestPauseAfterFailure)
        }
    }
}

/// An error of a caller's own that no retry mends, such as a mistake in a command line.
package protocol LastingError: Error {}

/// A failure that stays until a person changes something.
struct LastingFailure: Error, CustomStringConvertible {
    private static let callCodes: [ClientError.Code] = [
        .invalidRequest, .unauthenticated, .permissionDenied, .sovereigntyViolation, .invalidKeyState, .keyNotFound,
        .unsupported,
    ]
    private static let bucketCodes = [
        "NoSuchBucket", "InvalidBucketName", "PermanentRedirect", "AuthorizationHeaderMalformed", "InvalidRequest",
    ]

    let description: String

    init(_ description: String) { self.description = description }

    /// Runs work whose every failure lasts.
    static func wrapping<Value>(_ work: () throws -> Value) throws -> Value {
        do { return try work() } catch { throw LastingFailure("\(error)") }
    }

    static func isLasting(_ error: any Error) -> Bool {
        switch error {
        case is LastingFailure, is any LastingError, is CommandFailure, is LocatedError: true
        case let error as ClientError: callCodes.contains(error.code)
        case let error as ObjectStoreError:
            error.isDenial || bucketCodes.contains(error.code ?? "")
                || ["not a directory", "read-only file system"].contains { error.description.lowercased().contains($0) }
        default: false
        }
    }
}
