/// A refusal or failure that a command explains in one sentence; the program ends with exit code 1.
package struct CommandFailure: Error, CustomStringConvertible {
    package let description: String
    package init(_ description: String) { self.description = description }
}
