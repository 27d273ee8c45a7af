/// Why a cluster cannot be set up as asked, in one sentence that names the next step.
package struct SetupError: Error, Sendable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}
