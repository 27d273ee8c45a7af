/// Hears of the pages of a list that a node has marked as partial.
package struct PartialListObserver: Sendable {
    let notify: @Sendable () -> Void

    package init(_ notify: @escaping @Sendable () -> Void) { self.notify = notify }
}
