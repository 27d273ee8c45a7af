package import Administration
import ClientAPI
import Files
import ObjectStorage
import ProgramSupport

/// Repeats work on a schedule, in the foreground.
package enum Schedule {
    /// The intervals that a schedule can have, in milliseconds.
    package static let intervals: ClosedRange<Int64> = 60_000...366 * 86_400_000

    /// Runs until a signal ends the program. What fails is said, and tried again within a minute.
    ///
    /// - Parameter endsIfMisconfigured: throws a failure that no retry mends, unless the work has succeeded before.
    ///   After a success the settings were right, and what has changed since may change back.
    package static func run(
        every period: PeriodArgument, endsIfMisconfigured: Bool = false, _ work: () async throws -> Void
    ) async throws -> Never {
        var hasSucceeded = false
        while true {
            var next = ContinuousClock.now + .milliseconds(period.milliseconds)
            do {
                try await work()
                hasSucceeded = true
            } catch {
                if endsIfMisconfigured, !hasSucceeded, LastingFailure.isLasting(error) { throw error }
                Console.complain("claviger: \(error)")
                next = min(next, .now + .seconds(60))
            }
            try await Task.sleep(until: next)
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
