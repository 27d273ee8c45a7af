extension ReportWriter {
    /// Only a cell with a longer word may break inside words. So every table fits the paper, and stays legible.
    private static let longestWord = 20

    private static let head = """
        <!doctype html>
        <html lang="en">
        <head>
        <meta charset="utf-8">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
        <style>
        :root { color-scheme: light dark }
        body { font: 14px/1.45 system-ui, sans-serif; max-width: 84rem; margin: 2rem auto; padding: 0 1rem }
        /* A ligature at the end of a line can drop a letter of an id from the printed text. */
        body { font-variant-ligatures: none }
        h2 { font-size: 1.15rem; margin: 2rem 0 .3rem }
        p { margin: .3rem 0 }
        nav { margin-top: 1rem }
        nav a { margin-right: .8rem }
        section { overflow-x: auto }
        table { border-collapse: collapse }
        th, td { text-align: left; vertical-align: top; padding: .25rem .6rem; border-bottom: 1px solid #8885 }
        thead { background: #8882 }
        #findings tbody { background: #e8590c26 }
        .note { opacity: .75 }
        li { white-space: nowrap }
        ul { list-style: none; margin: 0; padding: 0 }
        .long { overflow-wrap: anywhere; min-width: 9em }
        .long li { white-space: normal }
        @page { size: A4 landscape; margin: 10mm }
        @media print {
          :root { color-scheme: light }
          body { font-size: 7.5pt; max-width: none; margin: 0; padding: 0 }
          h1 { font-size: 13pt }
          h2 { font-size: 10pt; margin-top: 1.2em }
          h2, .note { break-after: avoid }
          nav { display: none }
          section { overflow: visible }
          th, td { padding: .2em .4em }
          tr { break-inside: avoid }
          li { white-space: normal }
        }
        /* The widest tables fit upright paper only if every word may break. */
        @media print and (orientation: portrait) {
          td, td.long { overflow-wrap: anywhere; min-width: 6em }
        }
        </style>

        """

    /// One page without scripts that loads nothing.
    mutating func html(_ report: Report) {
        put(Self.head)
        if report.purpose == .drill { put(Self.drillStyle) }
        put("<title>\(escaped(report.title))</title>\n</head>\n<body>\n<h1>\(escaped(report.title))</h1>\n")
        if let (text, isGood) = report.banner {
            put("<p class=\"banner \(isGood ? "good" : "bad")\">\(escaped(text))</p>\n")
        }
        put("<table>\n")
        for (name, value) in report.facts where report.banner == nil || !["result", "passed"].contains(name) {
            put("<tr><th scope=\"row\">\(Report.heading(name))</th>")
            html(value)
            put("</tr>\n")
        }
        put("</table>\n<nav>\n")
        for table in report.tables { put("<a href=\"#\(table.name)\">\(Report.heading(table.name))</a>\n") }
        put("</nav>\n")
        for table in report.tables { html(table) }
        put("<h2>Signature</h2>\n<p>This file is signed. <code>claviger report verify</code> checks it.</p>\n")
        put("<!-- \(report.purpose.label) -->\n</body>\n</html>\n")
    }

    private mutating func html(_ table: Report.Table) {
        put("<section id=\"\(table.name)\">\n<h2>\(Report.heading(table.name))</h2>\n")
        if !table.note.isEmpty { put("<p class=\"note\">\(escaped(table.note))</p>\n") }
        if let chart = table.chart { html(chart) }
        let titles = table.columns.map { "<th scope=\"col\">\(Report.heading($0))</th>" }.joined()
        let hasRows = put(rowsOf: table) { writer, row, isFirst in
            if isFirst { writer.put("<table>\n<thead><tr>\(titles)</tr></thead>\n<tbody>\n") }
            writer.put("<tr>")
            for value in row { writer.html(value) }
            writer.put("</tr>\n")
        }
        put(hasRows ? "</tbody>\n</table>\n</section>\n" : "<p>None.</p>\n</section>\n")
    }

    private mutating func html(_ value: Report.Value) {
        let text = escaped(value.text)
        let hasLongWord = text.utf8.split(separator: UInt8(ascii: " ")).contains { $0.count > Self.longestWord }
        put(hasLongWord ? "<td class=\"long\">" : "<td>")
        let items = value.items
        put(items.count > 1 ? "<ul>\(items.map { "<li>\(escaped($0))</li>" }.joined())</ul>" : text)
        put("</td>")
    }
}
