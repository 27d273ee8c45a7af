package import ClientAPI

extension FailoverClient {
    /// What may still serve after a login method was stored.
    package func remainders(afterPuttingLoginMethod name: String, in scope: String, endsRoles: Bool) async
        -> [RemainderRow]
    {
        // Other terms end no token, and a holder that lacks them still logs callers in by the former ones.
        let ofTerms = await remainders(after: .setting, of: scope, about: .named(name))
        guard endsRoles else { return ofTerms }
        let ofCallers = await remainders(after: .caller, of: scope)
        return ofCallers + ofTerms.filter(\.isAboutOne)
    }
}
