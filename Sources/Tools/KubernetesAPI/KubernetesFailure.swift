/// Why work on a Kubernetes cluster cannot begin or go on. It never quotes a credential.
package struct KubernetesFailure: Error, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
