import FoundationEssentials
import HTTPClient
import NIOHTTP1

/// One version of an object, or a delete marker.
struct S3Version {
    let name: String
    let id: String
    /// The query parameter that takes the id.
    let parameter: String
}

extension S3Store {
    private static let listingLimit = 16 << 20
    private static let softDeleteWarning =
        "Google Cloud Storage keeps deleted objects for 7 days by default. They can be restored, and Claviger cannot "
        + "list them; turn soft delete off for this bucket"

    func objects(prefix folder: String) async throws(ObjectStoreError) -> [StoredObject] {
        try ObjectName.check(prefix: folder)
        return try await objects(startingWith: folder)
    }

    func traces(prefix folder: String) async throws(ObjectStoreError) -> ObjectTraces {
        try ObjectName.check(prefix: folder)
        guard let listing = try await versions(startingWith: folder) else {
            return ObjectTraces(names: try await objects(startingWith: folder).map(\.name))
        }
        return ObjectTraces(
            names: listing.versions.map(\.name), warning: listing.isGoogle ? Self.softDeleteWarning : nil)
    }

    func objects(startingWith start: String) async throws(ObjectStoreError) -> [StoredObject] {
        var query = ["list-type": "2", "prefix": prefix + start]
        var found: [StoredObject] = []
        var tokens: Set<String> = []
        while true {
            let answer = try await listing(of: start, query)
            guard let page = XMLContent(answer.body[...]).elements("ListBucketResult").first else {
                throw notS3(answer, start)
            }
            for entry in page.elements("Contents") {
                guard let size = entry["Size"].flatMap(Int.init), size >= 0 else { throw senseless(start) }
                guard let name = try name(of: entry, startingWith: start) else { continue }
                found.append(StoredObject(name: name, size: size, writtenAt: entry["LastModified"].flatMap(Self.time)))
            }
            guard page["IsTruncated"] == "true" else { return found.sorted { $0.name < $1.name } }
            guard let token = page["NextContinuationToken"], tokens.insert(token).inserted else {
                throw cutShort(start)
            }
            query["continuation-token"] = token
        }
    }

    /// All versions and delete markers of the names that begin so. Nil if the server knows no versions.
    ///
    /// Google Cloud Storage answers with a ListBucketResult, and calls a version a generation.
    func versions(
        startingWith start: String
    ) async throws(ObjectStoreError) -> (versions: [S3Version], isGoogle: Bool)? {
        var markers: [String: String] = [:]
        var usedMarkers: Set<[String: String]> = []
        var found: [S3Version] = []
        while true {
            let answer: HTTPAnswer
            do {
                answer = try await listing(
                    of: start, markers.merging(["versions": "", "prefix": prefix + start]) { $1 })
            } catch {
                guard error.code == "NotImplemented", markers.isEmpty else { throw error }
                return nil
            }
            let content = XMLContent(answer.body[...])
            let amazonPage = content.elements("ListVersionsResult").first
            guard let page = amazonPage ?? content.elements("ListBucketResult").first else {
                throw notS3(answer, start)
            }
            // A server that ignores the request for versions lists its objects.
            if amazonPage == nil, !page.elements("Contents").isEmpty { return nil }
            for entry in page.elements("Version") + page.elements("DeleteMarker") {
                guard let name = try name(of: entry, startingWith: start) else { continue }
                if let generation = entry["Generation"] {
                    found.append(S3Version(name: name, id: generation, parameter: "generation"))
                } else {
                    found.append(S3Version(name: name, id: entry["VersionId"] ?? "null", parameter: "versionId"))
                }
            }
            guard page["IsTruncated"] == "true" else {
                let hasGenerations = found.contains { $0.parameter == "generation" }
                return (found, hasGenerations || answer.head.headers.contains(name: "x-guploader-uploadid"))
            }
            markers = [
                "key-marker": page["NextKeyMarker"], "version-id-marker": page["NextVersionIdMarker"],
                "marker": page["NextMarker"], "generation-marker": page["NextGenerationMarker"],
            ].compactMapValues { $0?.isEmpty == false ? $0 : nil }
            guard !markers.isEmpty, usedMarkers.insert(markers).inserted else { throw cutShort(start) }
        }
    }

    private func listing(of start: String, _ query: [String: String]) async throws(ObjectStoreError) -> HTTPAnswer {
        do {
            return try await call(.GET, start, ofBucket: true, query: query, limit: Self.listingLimit)
        } catch {
            guard error.code == "NoSuchKey", bucket.addressing == .path else { throw error }
            throw ObjectStoreError(
                place(start),
                "the server treats the bucket's name as an object name; remove the bucket from endpoint=, and add "
                    + "&addressing=virtual")
        }
    }

    /// Nil for a key that is no object's name: consoles make empty objects whose names end in a slash.
    private func name(of entry: XMLContent, startingWith start: String) throws(ObjectStoreError) -> String? {
        guard let key = entry["Key"], key.utf8.starts(with: (prefix + start).utf8) else { throw senseless(start) }
        let name = String(decoding: key.utf8.dropFirst(prefix.utf8.count), as: UTF8.self)
        return ObjectName.isValid(name) ? name : nil
    }

    private static func time(_ text: String) -> Int64? {
        let date = try? Date.ISO8601FormatStyle(includingFractionalSeconds: text.contains(".")).parse(text)
        return date.flatMap { Int64(exactly: ($0.timeIntervalSince1970 * 1000).rounded()) }
    }

    private func senseless(_ start: String) -> ObjectStoreError {
        ObjectStoreError(place(start), "the server's listing has an invalid entry")
    }

    private func cutShort(_ start: String) -> ObjectStoreError {
        ObjectStoreError(place(start), "the server's listing is truncated and names no next page")
    }
}
