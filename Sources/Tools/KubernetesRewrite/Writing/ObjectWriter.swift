import HTTPClient
import KubernetesAPI
import StrictJSON
import YAMLGuard

/// Has an API server store an object again, unless that would change a field. Every write of a rewrite is made here.
///
/// The patch has no field. The API server applies it to the object as it is now, and stores the result only if the
/// object is unchanged meanwhile. So no concurrent change is lost, and no deleted object returns.
struct ObjectWriter {
    enum Outcome {
        case written(ObjectMetadata)
        /// Why a write could change the object.
        case skipped(String)
        case refused(HTTPAnswer)
    }

    typealias Send = (APIRequest) async throws -> HTTPAnswer

    /// Ends an attempt early.
    private enum Stop: Error {
        case skipped(String)
        case refused(HTTPAnswer)
    }

    /// Somebody else may write the object between its dry run and its patch.
    private static let attempts = 3

    /// With the version of the plan.
    let resource: APIResource
    private let plan: WritePlan
    private let planner: WritePlanner

    /// Whether each object is compared before and after its write.
    var examines: Bool { plan.needsDryRun }

    /// Throws `ResourceRefusal` if no object of the resource can be written safely.
    init(_ resource: APIResource, planner: WritePlanner) async throws {
        plan = try await planner.plan(for: resource)
        self.resource = resource.through(plan.version)
        self.planner = planner
    }

    /// Throws `KubernetesFailure` if the write has changed a field after all, so that no further object suffers.
    ///
    /// - Parameter object: as it was listed before this writer was made.
    func write(_ object: ObjectMetadata, sending send: Send) async throws -> Outcome {
        guard plan.needsDryRun else {
            return Self.outcome(of: try await send(.metadata(of: resource.path(of: object), patch: .object([]))))
        }
        var attempt = 1
        while true {
            do {
                return try await examineAndWrite(object, sending: send)
            } catch Stop.skipped(let reason) {
                return .skipped("skipped, because \(reason)")
            } catch Stop.refused(let answer) {
                guard answer.code == 409, attempt < Self.attempts else { return .refused(answer) }
                attempt += 1
            }
        }
    }

    private func examineAndWrite(_ object: ObjectMetadata, sending send: Send) async throws -> Outcome {
        let path = resource.path(of: object)
        let before = try Self.fields(of: await send(APIRequest(target: path)))
        let state = before["metadata"]?["resourceVersion"]
        if state?.text != object.resourceVersion { try await confirmPlan() }
        try refuseHiddenVersions(of: before)
        // With this, the API server refuses the patch for any other state than the one that was examined.
        let patch = JSON(["metadata": JSON(["resourceVersion": state])])
        func dryRun(_ path: String) async throws -> JSON {
            try Self.fields(of: await send(APIRequest(target: "\(path)?dryRun=All", patch: patch)))
        }

        let expected = FieldChange.all(from: before, to: try await dryRun(path))
        guard expected.isEmpty else {
            // A storage version that is newer than the plan looks like a webhook.
            try await confirmPlan()
            throw Stop.skipped(
                "a write would \(FieldChange.summary(of: expected)); exempt this user from the mutating webhook or "
                    + "policy, or update the object yourself if the change is wanted")
        }
        for version in plan.earlierVersions {
            let earlierPath = resource.through(version).path(of: object)
            let view = try Self.fields(of: await send(APIRequest(target: earlierPath)))
            // This version's defaults and the generation that they raise belong to the dry run, and not to the write.
            let losses = FieldChange.all(from: view, to: try await dryRun(earlierPath))
                .filter { $0.kind != .add && !$0.isOfGeneration }
            guard losses.isEmpty else {
                throw Stop.skipped(
                    "storing it anew would \(FieldChange.summary(of: losses)) of version \(Excerpt.of(version)); "
                        + "migrate the object, or let the storage version keep its fields")
            }
        }
        let answer = try await send(APIRequest(target: path, patch: patch))
        let actual = FieldChange.all(from: before, to: try Self.fields(of: answer))
        guard actual.isEmpty else {
            throw KubernetesFailure(
                "the rewrite has stopped, because the API server has changed \(resource.name) "
                    + "\(Excerpt.of(object.fullName, atMost: 320)) although its dry run had not "
                    + "(\(FieldChange.summary(of: actual))). Check that object, and exempt this user from the "
                    + "mutating webhook that treats dry runs differently")
        }
        return Self.outcome(of: answer)
    }

    /// A plan covers only what was written before it. A later state can have fields of a version that it does not know,
    /// and no dry run through the versions that it knows would show their loss.
    private func confirmPlan() async throws {
        do {
            if try await planner.plan(for: resource) == plan { return }
        } catch is ResourceRefusal {
            // The next run names the cause.
        }
        throw Stop.skipped("the versions or webhooks of its resource have changed meanwhile; run the command again")
    }

    /// Only an object's managed fields tell that it may have fields of a version that is no longer served.
    private func refuseHiddenVersions(of object: JSON) throws(Stop) {
        guard plan.hiddenVersions != [] else { return }
        let used = (object["metadata"]?["managedFields"]?.elements ?? []).compactMap { $0["apiVersion"]?.text }
        let hidden = used.first { apiVersion in
            let version = String(apiVersion.dropFirst(resource.group.count + 1))
            return plan.hiddenVersions?.contains(version) ?? !resource.servedVersions.contains(version)
        }
        guard used.isEmpty || hidden != nil else { return }
        let doubt = hidden.map { "it was written through \(Excerpt.of($0)), which is not served" }
        let remedy =
            plan.hiddenVersions.map {
                "a write could remove fields; serve \(Excerpt.of($0.joined(separator: ", "))) during the rewrite"
            }
            ?? "its CustomResourceDefinition may not be read; grant the roles in topology/kubernetes/rewrite-rbac.yaml"
        throw .skipped("\(doubt ?? "no managed fields tell its version"), and \(remedy)")
    }

    private static func fields(of answer: HTTPAnswer) throws -> JSON {
        guard answer.code == 200 else { throw Stop.refused(answer) }
        do {
            return try answer.fields(as: "its content")
        } catch {
            throw Stop.skipped(error.description)
        }
    }

    private static func outcome(of answer: HTTPAnswer) -> Outcome {
        guard let patched: APIObject = try? answer.decoded(as: "the object") else { return .refused(answer) }
        return .written(patched.metadata)
    }
}
