"""What an upgrade of a release does: the objects of the released chart, the hooks, enrollment and the signer."""

import json
import shutil
import subprocess
import tarfile
import tempfile
import unittest
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped]
from chart_rendering import CHART, ENROLLED, FULL, JOB, ON, ROOT, SIGNER, helm, named, nodes, objects, pod, render

HOOKS = {"upgrade": ON | {"identitySecret": "id"}}
PRIVATE_KEY = "-----BEGIN EC PRIVATE KEY-----"


def notes(values: dict[str, Any]) -> str:
    command = ["helm", "install", "claviger", str(CHART), "--dry-run=client", "--values", "-"]
    result = subprocess.run(command, input=json.dumps(values), capture_output=True, text=True, check=True)
    return result.stdout.partition("\nNOTES:")[2]


def arguments(workload: Any) -> Any:
    return pod(workload)["containers"][0]["args"]


def as_stored(made: dict[tuple[str, str], Any]) -> dict[tuple[str, str], Any]:
    """The API server drops an empty account, and copies any other to the deprecated field."""
    for workload in (item for (kind, _), item in made.items() if kind in ("StatefulSet", "Deployment", "CronJob")):
        spec = pod(workload)
        name = spec.pop("serviceAccountName", "") or spec.pop("serviceAccount", "")
        if name:
            spec["serviceAccountName"] = name
            spec.setdefault("serviceAccount", name)
    return made


class ReleasedValues(unittest.TestCase):
    released: Path
    # Today's templates with the released defaults, as under `helm upgrade --reuse-values`.
    reusing: Path

    @classmethod
    def setUpClass(cls) -> None:
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        with tarfile.open(ROOT / "Tests/Fixtures/released/f4e32f16/chart.tar.xz") as archive:
            archive.extractall(folder)
        cls.released = folder / "chart"
        cls.reusing = shutil.copytree(CHART, folder / "reusing")
        shutil.copy(cls.released / "values.yaml", cls.reusing)
        shutil.copy(CHART / "Chart.yaml", cls.released)
        # The alerts follow monitoring/jobs.yaml, which has tests of its own.
        shutil.copy(CHART / "files/cronjob-alerts.yaml", cls.released / "files")

    def test_they_give_the_same_objects(self) -> None:
        full = yaml.safe_load((self.released / "ci/full-values.yaml").read_text())
        export = ON | {"follow": True, "args": ["--jurisdiction=EU", "--file=/f"]}
        cases = {
            "none": {},
            "plain": nodes(3) | {"plugin": ON},
            "full": full,
            "the rest": full
            | {
                "kmip": {"ports": {"eu": 5696}, "certificateSecret": "kmip", "ipv6": True},
                "jobAlerts": ON,
                "jobs": [JOB | {"auditExport": export}],
                "disruptionBudget": {"minAvailable": 0},
                "seals": full["seals"] | {"serviceAccount": {"create": True, "name": "keys"}},
            },
        }
        self.maxDiff = None
        for name, values in cases.items():
            expected = objects(values, chart=self.released)
            for chart in (CHART, self.reusing):
                with self.subTest(name, chart=chart.name):
                    self.assertEqual(as_stored(objects(values, chart=chart)), as_stored(expected))

    def test_new_values_need_no_defaults(self) -> None:
        for values in (FULL, ENROLLED, SIGNER):
            self.assertEqual(objects(values, chart=self.reusing), objects(values))


class Hooks(unittest.TestCase):
    def test_the_check_gets_a_copy_before_anything_changes(self) -> None:
        made = objects(FULL)
        copy, job = made["ConfigMap", "claviger-check"], made["Job", "claviger-check"]
        self.assertEqual(copy["data"]["topology.yaml"], FULL["topology"])
        self.assertEqual(
            copy["data"]["eu-1.seals.yaml"], made["ConfigMap", "claviger-eu-1-seals"]["data"]["seals.yaml"]
        )
        for item in (copy, job):
            self.assertEqual(item["metadata"]["annotations"]["helm.sh/hook"], "pre-install,pre-upgrade,pre-rollback")
        expected = {"--topology=/etc/claviger/new/topology.yaml", "--node=3", "--http-port=7701"}
        self.assertLessEqual(expected, set(arguments(job)))
        self.assertFalse(pod(job)["automountServiceAccountToken"])

    def test_early_hooks_need_only_earlier_hooks(self) -> None:
        made = objects(ENROLLED)

        def weight(kind: str, name: str) -> int:
            annotations = made[kind, name]["metadata"]["annotations"]
            self.assertEqual(annotations["argocd.argoproj.io/hook"], "PreSync")
            self.assertEqual(annotations["argocd.argoproj.io/sync-wave"], annotations["helm.sh/hook-weight"])
            return int(annotations["helm.sh/hook-weight"])

        self.assertLess(weight("ConfigMap", "claviger-check"), weight("Job", "claviger-check"))
        for kind in ("ServiceAccount", "Role", "RoleBinding"):
            for name in ("claviger-departures", "claviger-passphrases"):
                self.assertLess(weight(kind, name), weight("Job", name))

    def test_argo_restarts_without_waiting_for_a_broken_pod(self) -> None:
        annotations = render("Job", FULL)["claviger-upgrade"]["metadata"]["annotations"]
        self.assertEqual(annotations["helm.sh/hook"], "post-install,post-upgrade,post-rollback")
        self.assertEqual([annotations[f"argocd.argoproj.io/{key}"] for key in ("hook", "sync-wave")], ["Sync", "0"])

    def test_only_what_is_read_at_the_start_changes_the_template(self) -> None:
        def template(**changes: Any) -> Any:
            values = nodes(1) | HOOKS | {"topology": "a: 1"} | changes
            return render("StatefulSet", values)["claviger-n0"]["spec"]["template"]

        plain = template()
        self.assertNotEqual(template(topology="a: 2"), plain)
        self.assertEqual(template(seals={"definitions": {"safe": {"escrow": "/safe.pub"}}}), plain)
        self.assertEqual(plain["spec"]["containers"][0]["terminationMessagePolicy"], "FallbackToLogsOnError")

    def test_the_role_names_the_objects_of_the_release(self) -> None:
        rules = render("Role", nodes(2) | HOOKS | {"topology": "a: 1"})["claviger-upgrade"]["rules"]
        pods = ["claviger-n0-0", "claviger-n1-0"]
        self.assertEqual(
            [(rule["resources"], rule["verbs"], rule["resourceNames"]) for rule in rules],
            [
                (["statefulsets"], ["get"], ["claviger-n0", "claviger-n1"]),
                (["pods"], ["get", "delete"], pods),
                (["pods/eviction"], ["create"], pods),
            ],
        )

    def test_a_budget_that_refuses_all_and_a_foreign_config_map(self) -> None:
        made = objects(nodes(1) | HOOKS | {"disruptionBudget": {"minAvailable": 1}})
        self.assertLessEqual(
            {"--ignore-budget", "--follow-config-map"}, set(arguments(made["Job", "claviger-upgrade"]))
        )
        resources = [rule["resources"] for rule in made["Role", "claviger-upgrade"]["rules"]]
        self.assertEqual(resources, [["statefulsets"], ["pods"], ["configmaps"]])
        self.assertIn("--topology=/etc/claviger/topology/topology.yaml", arguments(made["Job", "claviger-check"]))

    def test_a_first_install_does_not_wait_for_an_identity(self) -> None:
        made = objects(ENROLLED)
        self.assertNotIn("initContainers", pod(made["Job", "claviger-upgrade"]))
        name = f"--name={ENROLLED['upgrade']['name']}"
        self.assertIn(name, arguments(made["Job", "claviger-upgrade"]))
        self.assertIn(name, made["Pod", "claviger-test"]["spec"]["initContainers"][0]["args"])

    def test_the_departures_need_nothing_that_a_first_install_lacks(self) -> None:
        for values in (ENROLLED, nodes(1) | HOOKS):
            volumes = pod(render("Job", values)["claviger-departures"])["volumes"]
            sources = [volume[kind] for volume in volumes for kind in volume.keys() - {"name", "emptyDir"}]
            self.assertEqual({source.get("optional") for source in sources}, {True})

    def test_the_departures_get_a_token_only_of_the_hooks_and_only_to_enroll(self) -> None:
        _, token = render("Role", ENROLLED)["claviger-departures"]["rules"]
        self.assertEqual(token["resourceNames"], ["claviger-upgrade"])
        [rule] = render("Role", nodes(1) | HOOKS)["claviger-departures"]["rules"]
        self.assertEqual((rule["resources"], rule["verbs"]), (["statefulsets"], ["list"]))

    def test_they_need_one_identity_and_nodes(self) -> None:
        self.assertIn("need an identity", helm(nodes(1) | {"upgrade": ON}).stderr)
        self.assertIn("need an identity", helm(nodes(1) | {"upgrade": ENROLLED["upgrade"]}).stderr)
        self.assertIn("only one of", helm(ENROLLED | {"upgrade": ENROLLED["upgrade"] | HOOKS["upgrade"]}).stderr)
        self.assertEqual({name for _, name in objects(HOOKS)}, {"claviger-departures", "claviger-has-hooks"})


class Names(unittest.TestCase):
    def test_a_release_whose_name_fits_no_service_is_refused(self) -> None:
        self.assertIn("keys.eu-n0 cannot name a Service", helm(nodes(1), release="keys.eu").stderr)


class Enrollment(unittest.TestCase):
    def test_a_node_asks_for_its_name_in_the_topology_with_its_own_account(self) -> None:
        made = objects(ENROLLED)
        for node, region in (("eu-1", "eu-west"), ("eu-2", "eu-central")):
            spec = pod(made["StatefulSet", f"claviger-{node}"])
            name = f"spiffe://keys.example/region/{region}/node/{node}"
            self.assertIn(f"--name={name}", spec["initContainers"][0]["args"])
            self.assertIn(f"--enrolls={name}", arguments(made["Job", "claviger-check"]))
            self.assertEqual(spec["serviceAccountName"], f"claviger-{node}")
            self.assertIn(("ServiceAccount", f"claviger-{node}"), made)
            token = named(spec["volumes"], "enrollment")["projected"]["sources"][1]["serviceAccountToken"]
            self.assertEqual(token["audience"], "claviger-signer")
            self.assertNotIn("enrollment", json.dumps(spec["containers"]))

    def test_a_faulty_topology_is_left_to_the_check(self) -> None:
        for text in ("nodes: [", "nodes: 3", "nodes: [3]", "- a"):
            self.assertEqual(helm(ENROLLED | {"topology": text}).stderr, "")

    def test_passphrases_come_from_a_hook_that_cannot_read_or_replace_one(self) -> None:
        values = ENROLLED | {
            "nodes": [*ENROLLED["nodes"], FULL["nodes"][2]],
            "seals": FULL["seals"],
            "ports": FULL["ports"],
        }
        made = objects(values | {"service": {"type": "NodePort"}})
        secrets, claims = made["Role", "claviger-passphrases"]["rules"]
        self.assertEqual(secrets["verbs"], ["create"])
        self.assertEqual(claims["resourceNames"], ["data-claviger-eu-1-0", "data-claviger-eu-2-0"])
        self.assertEqual([name for (kind, name), item in made.items() if kind == "Secret" and "data" in item], [])

    def test_only_a_job_that_keeps_running_renews(self) -> None:
        made = objects(ENROLLED)
        prune, export = pod(made["CronJob", "claviger-prune-eu"]), pod(made["Deployment", "claviger-audit-export-eu"])
        self.assertEqual([container["name"] for container in prune["initContainers"]], ["enroll"])
        self.assertEqual(named(export["initContainers"], "renew")["restartPolicy"], "Always")
        self.assertEqual({prune["serviceAccountName"], export["serviceAccountName"]}, {"claviger-job-eu"})

    def test_what_cannot_enroll_is_refused(self) -> None:
        enrollment, (job,) = ENROLLED["enrollment"], ENROLLED["jobs"]
        other = {"placement": "eu", "identityName": "spiffe://keys.example/other", "shares": "/s", "wipe": ON}
        cases: list[tuple[dict[str, Any], str]] = [
            ({"signer": ""}, "needs `signer`"),
            ({"signer": "signer.example"}, "needs `signer`"),
            ({"signer": "signer.example:99999"}, "needs `signer`"),
            ({"signer": "https://signer.example:7401"}, "needs `signer`"),
            ({"seals": {"files": {"safe": PRIVATE_KEY}}}, "a private key"),
            ({"topology": PRIVATE_KEY}, "a private key"),
            ({"nodes": ENROLLED["nodes"] * 2}, "listed twice"),
            ({"enrollment": enrollment | {"trustDomain": ""}}, "trustDomain"),
            ({"enrollment": enrollment | {"authorities": "ca.pem"}}, "--set-file"),
            ({"enrollment": enrollment | {"authorities": enrollment["authorities"] + PRIVATE_KEY}}, "a private key"),
            ({"nodes": [{"name": "upgrade", "region": "r"}]}, "the account of a hook"),
            ({"enrollment": {}, "upgrade": {}}, "identityName needs `enrollment`"),
            ({"jobs": [job | {"identitySecret": "id"}]}, "set one of"),
            ({"jobs": [job, other]}, "would share the account"),
        ]
        for changes, words in cases:
            with self.subTest(words):
                self.assertIn(words, helm(ENROLLED | changes).stderr)


class Signer(unittest.TestCase):
    def test_its_state_outlasts_the_release(self) -> None:
        made = objects(SIGNER)
        claim = made["PersistentVolumeClaim", "claviger-signer"]
        self.assertEqual(claim["metadata"]["annotations"], {"helm.sh/resource-policy": "keep"})
        (signer,) = pod(made["Deployment", "claviger-signer"])["containers"]
        self.assertIn(f"--state={named(signer['volumeMounts'], 'state')['mountPath']}/signer", signer["args"])
        self.assertEqual(set(made["ConfigMap", "claviger-signer"]["data"]), {"callers.yaml", "aws.jwks"})
        self.assertEqual(made["Service", "claviger-signer"]["spec"]["ports"][0]["nodePort"], 30401)

    def test_what_cannot_work_is_refused(self) -> None:
        self.assertIn("without nodes", helm(SIGNER | nodes(1)).stderr)
        with_key = SIGNER["signerServer"] | {"files": {"etcd.pem": PRIVATE_KEY}}
        self.assertIn("a private key", helm({"signerServer": with_key}).stderr)
        for field, empty in (("authoritySecret", ""), ("callers", ""), ("endpoints", list[str]())):
            self.assertIn(field, helm({"signerServer": SIGNER["signerServer"] | {field: empty}}).stderr)

    def test_a_federation_beside_its_plugin_gets_a_warning(self) -> None:
        callers = SIGNER["signerServer"]["callers"] + "    machines: {etcdAuthority: etcd.pem}\n"
        both = {"signerServer": SIGNER["signerServer"] | {"callers": callers}}
        for values in (nodes(1) | {"plugin": ON}, SIGNER | {"plugin": ON}, both):
            self.assertIn("WARNING", notes(values))
        for values in (nodes(1), {"plugin": ON}, SIGNER):
            self.assertEqual(notes(values).strip(), "")
