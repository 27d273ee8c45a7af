/// Why an inspection has no result. It never quotes a stored value.
package struct InspectionFailure: Error, Sendable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}
