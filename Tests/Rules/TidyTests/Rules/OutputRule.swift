/// Nothing is written without a look at whether it was: half a result must never pass for a whole one.
enum OutputRule {
    /// The module through which programs print.
    static let printer = "ProgramSupport"

    static func check(_ file: SourceFile) -> [Finding] {
        file.code.enumerated().compactMap { index, line in
            problem(in: line, isPrinter: file.module == printer).map { file.finding(.output, at: index, $0) }
        }
    }

    private static func problem(in line: String, isPrinter: Bool) -> String? {
        if !isPrinter {
            if line.has("print") || line.has("Print") || line.has("dump") || line.has("put"), !line.has("func "),
                line.contains(/(?:^|[^\w.])(?:debugPrint|print|dump|f?puts|f?putc|putchar|v?f?printf)\s*\(/)
            {
                return "print does not say when it fails; Console does"
            }
            if line.has("STDOUT_FILENO"), finds(/\bwrite\s*\(\s*STDOUT_FILENO/, in: line) {
                return "standard output is written through Console"
            }
        }
        // These end the process when a write fails.
        if line.has("FileHandle."), finds(/\bFileHandle\.standard(?:Output|Error)\.write\s*\(/, in: line) {
            return "FileHandle.write traps when it fails; Console does not"
        }
        if line.has("_ = "), line.contains(/(?:^|\s)_\s=\s/),
            finds(/\b(?:write|pwrite|fwrite|fsync|fdatasync|syncfs|ftruncate|rename|createFile)\s*\(/, in: line)
        {
            return "the result of a write is thrown away"
        }
        if line.has("try?"), finds(/\btry\?\s+(?:Console\.|[\w.]*\b(?:write|save)\s*\()/, in: line) {
            return "the error of a write is thrown away"
        }
        return nil
    }

    /// With names that end at a dot, which Swift's own rule for words does not see in `Glibc.write`.
    private static func finds(_ call: Regex<Substring>, in line: String) -> Bool {
        line.contains(call.wordBoundaryKind(.simple))
    }
}
