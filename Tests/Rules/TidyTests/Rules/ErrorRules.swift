/// Keeps the errors of the services usable by every protocol.
enum ErrorRules {
    /// Only the native protocol knows the command line. The released sentences are frozen with their flags.
    static func flags(_ file: SourceFile) -> [Finding] {
        let isCore = isService(file) || file.module == "KeyModel"
        guard isCore, !file.path.hasSuffix("/ReleasedSentences.swift") else { return [] }
        return file.lines.indices.filter { index in
            let line = file.lines[index]
            guard line.contains("--"), !line.drop(while: \.isWhitespace).hasPrefix("//") else { return false }
            return line.split(separator: "--").dropFirst().contains { $0.first?.isLowercase == true }
        }.map { file.finding(.flags, at: $0, "a flag belongs into CommandLineAdvice") }
    }

    /// These codes have several meanings, so an error needs a reason to tell which.
    static func reasons(_ file: SourceFile) -> [Finding] {
        guard isService(file) else { return [] }
        let arguments = [".invalidKeyState,", ".keyNotFound,", ".approvalRequired,"]
        return file.code.indices.filter { index in
            let line = file.code[index].drop(while: \.isWhitespace)
            let followsCall = index > 0 && file.code[index - 1].hasSuffix("KMSError(")
            return arguments.contains { line.contains("KMSError(" + $0) || followsCall && line.hasPrefix($0) }
        }.map { file.finding(.reasons, at: $0, "make this error with KMSError(reason:)") }
    }

    /// A message may be reworded, so no program may look for words in one. One file does so for the releases.
    static func messages(_ file: SourceFile) -> [Finding] {
        guard file.path.hasPrefix("Sources/"), !file.path.hasSuffix("/ReleasedMessages.swift") else { return [] }
        let text = /(?:[mM]essage|description)\??(?:\.lowercased\(\))?/
        let search = #/\.(?:hasPrefix|hasSuffix|contains|firstRange|ranges|starts)\((?:\w+: )?"| [=!]= " /#
        return file.code.indices.filter { index in
            let line = file.code[index]
            guard line.has("essage") || line.has("escription") else { return false }
            return line.ranges(of: text).contains { line[$0.upperBound...].prefixMatch(of: search) != nil }
        }.map { file.finding(.messages, at: $0, "decide by the error's code or reason, and not by its words") }
    }

    private static func isService(_ file: SourceFile) -> Bool { file.path.hasPrefix("Sources/Services/") }
}
