/// What has become of files that changed while a program runs.
package struct FileNews: Hashable, Sendable {
    /// Takes news on the thread that has looked at the files.
    package typealias Report = @Sendable (FileNews) -> Void

    /// What the files hold, such as "identity".
    package let subject: String
    /// Why the new files are not used; nil if they are in force.
    package let problem: String?

    package init(of subject: String, problem: String?) {
        self.subject = subject
        self.problem = problem
    }

    /// What happened, without the problem.
    package var message: String {
        problem == nil ? "new \(subject) in force" : "new \(subject) refused; the former one stays in force"
    }
}
