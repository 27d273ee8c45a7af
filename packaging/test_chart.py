"""What the chart must render, and what it must refuse. packaging/test-kubernetes runs this, with helm and PyYAML."""

import json
import re
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped]
from chart_rendering import ENROLLED, FULL, JOB, KUBERNETES, ON, PROXY, ROOT, helm, named, nodes, of_kind, pod, render


class Plugin(unittest.TestCase):
    def container(self, **values: int) -> Any:
        (container,) = pod(render("DaemonSet", {"plugin": ON | values})["claviger-kms-plugin"])["containers"]
        return container

    def test_it_has_neither_ports_nor_probes_by_default(self) -> None:
        container = self.container()
        self.assertEqual(container["args"], ["--config=/etc/claviger/plugin.yaml"])
        self.assertEqual({"ports", "livenessProbe", "readinessProbe"} & set(container), set())

    def test_the_probes_ask_the_port_that_it_opens(self) -> None:
        container = self.container(healthPort=7312)
        self.assertIn("--health-address=127.0.0.1:7312", container["args"])
        for probe, path in (("livenessProbe", "/livez"), ("readinessProbe", "/readyz")):
            self.assertEqual(container[probe]["httpGet"], {"host": "127.0.0.1", "port": 7312, "path": path})

    def test_its_metrics_are_at_the_address_of_the_host(self) -> None:
        container = self.container(metricsPort=7311)
        self.assertIn("--metrics-address=[$(HOST_IP)]:7311", container["args"])
        self.assertEqual(named(container["env"], "HOST_IP")["valueFrom"]["fieldRef"]["fieldPath"], "status.hostIP")
        self.assertEqual(named(container["ports"], "metrics")["containerPort"], 7311)

    def test_one_number_for_both_ports_is_refused(self) -> None:
        self.assertIn("must differ", helm({"plugin": ON | {"healthPort": 7311, "metricsPort": 7311}}).stderr)


class Nodes(unittest.TestCase):
    def test_the_budget_requires_all_nodes_but_one(self) -> None:
        for count in (1, 2, 3, 5):
            budget = render("PodDisruptionBudget", nodes(count))["claviger-nodes"]["spec"]
            self.assertEqual((budget["minAvailable"], budget.get("maxUnavailable")), (count - 1, None))

    def test_the_budget_can_be_set_even_to_zero(self) -> None:
        budgets = render("PodDisruptionBudget", nodes(3) | {"disruptionBudget": {"minAvailable": 0}})
        self.assertEqual(budgets["claviger-nodes"]["spec"]["minAvailable"], 0)

    def test_the_plain_manifest_has_seals_and_protects_three_nodes(self) -> None:
        text = (KUBERNETES / "statefulset.yaml").read_text()
        self.assertEqual(of_kind("PodDisruptionBudget", text)["claviger-nodes"]["spec"]["minAvailable"], 2)
        self.assertIn("--seals=/etc/claviger/seals/seals.yaml", text)
        self.assertEqual(of_kind("ConfigMap", text)["claviger-eu-1-seals"]["data"], {"seals.yaml": "seals: {}"})

    def test_seals_reach_the_node_with_their_files_and_module(self) -> None:
        files = render("ConfigMap", FULL)["claviger-eu-1-seals"]["data"]
        self.assertEqual(yaml.safe_load(files["seals.yaml"]), {"seals": FULL["seals"]["definitions"]})
        self.assertIn("safe.pub", files)
        node = pod(render("StatefulSet", FULL)["claviger-eu-1"])
        mounts = node["containers"][0]["volumeMounts"]
        self.assertEqual({mount["name"] for mount in mounts} - {"data", "audit"}, {v["name"] for v in node["volumes"]})
        self.assertEqual([mount for mount in mounts if "subPath" in mount], [])
        self.assertEqual([container["name"] for container in node["initContainers"]], ["module", "join"])

    def test_one_node_can_give_its_passphrase_up(self) -> None:
        sets = render("StatefulSet", FULL)
        having = [name for name, item in sets.items() if "--seal-passphrase-file" in json.dumps(item)]
        self.assertEqual(sorted(having), ["claviger-eu-1", "claviger-eu-2"])

    def test_a_node_needs_a_seal_that_opens_without_a_person(self) -> None:
        seals = {"passphrase": False, "definitions": {"safe": {"escrow": "/safe.pub"}}}
        self.assertIn("needs a pkcs11 or a passphraseFile", helm(nodes(1) | {"seals": seals}).stderr)

    def test_a_joining_pod_requires_neither_its_token_nor_its_secret(self) -> None:
        secret = named(pod(render("StatefulSet", FULL)["claviger-eu-1"])["volumes"], "secret")["secret"]
        self.assertEqual((secret["optional"], secret.get("items")), (True, None))

    def test_the_values_of_an_earlier_chart_are_enough(self) -> None:
        absent = dict.fromkeys(["seals", "disruptionBudget", "jobs", "jobAlerts", "http", "proxies"])
        self.assertEqual(render("StatefulSet", nodes(3) | absent), render("StatefulSet", nodes(3)))


class KeyServices(unittest.TestCase):
    def test_a_node_gets_its_own_account_and_a_token_where_its_seal_reads(self) -> None:
        template = render("StatefulSet", FULL)["claviger-eu-1"]["spec"]["template"]
        node = template["spec"]
        self.assertEqual(node["serviceAccountName"], "claviger-eu-1")
        account = render("ServiceAccount", FULL)[node["serviceAccountName"]]
        self.assertEqual(
            account["metadata"]["annotations"], {"example.org/role": "claviger"} | FULL["commonAnnotations"]
        )
        self.assertFalse(node["automountServiceAccountToken"])
        (token,) = [item["serviceAccountToken"] for item in named(node["volumes"], "tokens")["projected"]["sources"]]
        path = f"{named(node['containers'][0]['volumeMounts'], 'tokens')['mountPath']}/{token['path']}"
        self.assertEqual(path, FULL["seals"]["definitions"]["aws"]["awsKMS"]["tokenFile"])
        self.assertEqual(token["audience"], "sts.amazonaws.com")
        expected = FULL["seals"]["podLabels"] | {"claviger/node": "eu-1"}
        self.assertLessEqual(expected.items(), template["metadata"]["labels"].items())

    def test_nodes_can_share_an_account_that_is_made_once_or_exists(self) -> None:
        for create in (True, False):
            values = nodes(3) | {"seals": {"serviceAccount": {"create": create, "name": "keys"}}}
            self.assertEqual(helm(values).stdout.count("kind: ServiceAccount"), int(create))
            names = {pod(item)["serviceAccountName"] for item in render("StatefulSet", values).values()}
            self.assertEqual(names, {"keys"})

    def test_a_node_can_still_reach_its_peers_and_its_signer(self) -> None:
        own, services = render("NetworkPolicy", FULL)["claviger-eu-1-egress"]["spec"]["egress"]
        self.assertEqual([port["port"] for port in own["ports"]], [53, 53, 7101, 7401])
        self.assertEqual([services], FULL["seals"]["networkPolicy"]["egress"])

    def test_a_key_service_can_be_the_only_seal(self) -> None:
        seals = FULL["seals"] | {"passphrase": False, "definitions": {"aws": FULL["seals"]["definitions"]["aws"]}}
        self.assertEqual(helm(nodes(1) | {"seals": seals}).stderr, "")

    def test_a_kmip_server_can_be_the_only_seal_and_needs_its_endpoint(self) -> None:
        files = {"certificateFile": "/etc/claviger/secret/kmip.pem", "keyFile": "/etc/claviger/secret/kmip.key"}
        seal = {"key": "1", "credentials": "keyFile", "jurisdictions": ["EU"]} | files
        values = nodes(1) | {"seals": {"passphrase": False, "definitions": {"a": {"kmip": seal}}}}
        self.assertIn("endpoint", helm(values).stderr)
        seal["endpoint"] = "kmip.example:5696"
        written = render("ConfigMap", values)["claviger-n0-seals"]["data"]["seals.yaml"]
        self.assertEqual(yaml.safe_load(written), {"seals": {"a": {"kmip": seal}}})

    def test_seals_that_cannot_work_are_refused(self) -> None:
        key = FULL["seals"]["definitions"]["aws"]["awsKMS"]
        cases: list[tuple[dict[str, Any], str]] = [
            ({"definitions": {"a": {"awsKMS": key}}}, "no audience for aws"),
            ({"definitions": {"a": {"googleKMS": key}}}, "credentials"),
            ({"definitions": {"a": {"transit": {"key": "root", "credentials": "jwt"}}}}, "jurisdictions"),
            ({"serviceAccount": {"annotations": {"a": "b"}}}, "needs seals.serviceAccount.create"),
        ]
        for seals, words in cases:
            with self.subTest(words):
                self.assertIn(words, helm(nodes(1) | {"seals": seals}).stderr)

    def test_the_example_of_the_manual_renders(self) -> None:
        example = re.findall(r"```yaml\n(.*?)```", (ROOT / "docs/guides/key-services.md").read_text(), re.DOTALL)[-1]
        self.assertEqual(len(render("ServiceAccount", yaml.safe_load(example))), 1)


class HTTPPort(unittest.TestCase):
    def test_the_port_is_closed_unless_it_is_set(self) -> None:
        ports = render("Service", nodes(1))["claviger-n0"]["spec"]["ports"]
        self.assertEqual([port["name"] for port in ports], ["peer", "api"])
        self.assertEqual(render("NetworkPolicy", nodes(1) | {"ports": {"http": 7701}}), {})

    def test_the_port_reaches_the_container_and_the_service(self) -> None:
        (node,) = pod(render("StatefulSet", FULL)["claviger-eu-1"])["containers"]
        self.assertEqual(named(node["ports"], "http")["containerPort"], 7701)
        self.assertEqual(named(render("Service", FULL)["claviger-eu-1"]["spec"]["ports"], "https")["port"], 7701)
        mount = named(node["volumeMounts"], "http-certificate")
        self.assertIn(f"--http-certificate={mount['mountPath']}", node["args"])

    def test_a_node_can_have_its_own_certificate_or_none(self) -> None:
        values = FULL | nodes(2)
        values["nodes"][0]["httpCertificateSecret"] = "own"
        values["nodes"][1]["httpCertificateSecret"] = ""
        sets = render("StatefulSet", values)
        self.assertEqual(named(pod(sets["claviger-n0"])["volumes"], "http-certificate")["secret"]["secretName"], "own")
        self.assertNotIn("http-certificate", json.dumps(sets["claviger-n1"]))

    def test_the_policy_admits_gateways_and_leaves_the_other_ports_open(self) -> None:
        others, http = render("NetworkPolicy", FULL)["claviger-nodes"]["spec"]["ingress"]
        self.assertEqual(others, {"ports": [{"port": 7101}, {"port": 7201}, {"port": 7301}]})
        labels = render("Deployment", FULL)["claviger-proxy-eu"]["spec"]["template"]["metadata"]["labels"]
        self.assertLessEqual(http["from"][0]["podSelector"]["matchLabels"].items(), labels.items())
        self.assertEqual(http["from"][1:], FULL["http"]["networkPolicy"]["from"])

    def test_settings_of_a_closed_port_are_refused(self) -> None:
        for http in ({"certificateSecret": "tls"}, {"networkPolicy": ON}):
            self.assertIn("needs ports.http", helm(nodes(1) | {"http": http}).stderr)


class KMIPPorts(unittest.TestCase):
    def test_each_port_reaches_the_node_its_service_and_the_policy(self) -> None:
        values = FULL | nodes(1) | {"kmip": {"ports": {"eu": 5696, "bank": 5697}}}
        (node,) = pod(render("StatefulSet", values)["claviger-n0"])["containers"]
        asked = [word for word in node["args"] if word.startswith("--kmip")]
        self.assertEqual(asked, ["--kmip=bank=0.0.0.0:5697", "--kmip=eu=0.0.0.0:5696"])
        self.assertEqual(named(node["ports"], "kmip-5696")["containerPort"], 5696)
        self.assertEqual(named(render("Service", values)["claviger-n0"]["spec"]["ports"], "kmip-5697")["port"], 5697)
        self.assertIn({"ports": [{"port": 5696}]}, render("NetworkPolicy", values)["claviger-nodes"]["spec"]["ingress"])

    def test_a_node_can_have_its_own_certificate(self) -> None:
        values: dict[str, Any] = nodes(2) | {
            "kmip": {"ports": {"eu": 5696}, "certificateSecret": "common", "ipv6": True}
        }
        values["nodes"][0]["kmipCertificateSecret"] = "own"
        pods = [pod(workload) for workload in render("StatefulSet", values).values()]
        secrets = [named(one["volumes"], "kmip-certificate")["secret"]["secretName"] for one in pods]
        self.assertEqual(secrets, ["own", "common"])
        (node,) = pods[0]["containers"]
        self.assertIn(f"--kmip-identity={named(node['volumeMounts'], 'kmip-certificate')['mountPath']}", node["args"])
        self.assertIn("--kmip=eu=[::]:5696", node["args"])

    def test_ports_that_collide_and_a_certificate_without_a_port_are_refused(self) -> None:
        for ports in ({"eu": 7201}, {"eu": 5696, "us": 5696}):
            self.assertIn("has another use", helm(nodes(1) | {"kmip": {"ports": ports}}).stderr)
        self.assertIn("needs kmip.ports", helm(nodes(1) | {"kmip": {"certificateSecret": "tls"}}).stderr)


class Proxies(unittest.TestCase):
    def test_a_gateway_has_tls_and_stays_in_its_regions(self) -> None:
        gateway = pod(render("Deployment", {"proxies": [PROXY]})["claviger-proxy-eu"])
        (proxy,) = gateway["containers"]
        self.assertIn(f"--certificate={named(proxy['volumeMounts'], 'certificate')['mountPath']}", proxy["args"])
        files = named(gateway["volumes"], "certificate")["secret"]["items"]
        self.assertEqual([file["path"] for file in files], ["cert.pem", "key.pem"])
        self.assertEqual(proxy["args"][3:], ["--jurisdiction=EU", "--jurisdiction=IE", "--node", *PROXY["nodes"]])
        self.assertEqual(proxy["readinessProbe"]["httpGet"]["path"], "/healthz/eu")
        required = gateway["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
        self.assertEqual(required["nodeSelectorTerms"][0]["matchExpressions"][0]["values"], PROXY["regions"])

    def test_a_gateway_takes_a_balance(self) -> None:
        gateway = pod(render("Deployment", {"proxies": [PROXY | {"balance": "all"}]})["claviger-proxy-eu"])
        self.assertIn("--balance=all", gateway["containers"][0]["args"])
        self.assertIn("balance", helm({"proxies": [PROXY | {"balance": "some"}]}).stderr)

    def test_gateways_that_cannot_work_are_refused(self) -> None:
        for field in PROXY:
            with self.subTest(field):
                rest = {key: value for key, value in PROXY.items() if key != field}
                self.assertIn(field, helm({"proxies": [rest]}).stderr)
        self.assertIn("jurisdictions", helm({"proxies": [PROXY | {"jurisdictions": []}]}).stderr)
        self.assertIn("is there twice", helm({"proxies": [PROXY] * 2}).stderr)

    def test_the_sidecar_listens_where_its_client_calls(self) -> None:
        variables = {"proxy-sidecar.pod.yaml": "AWS_ENDPOINT_URL_KMS", "vault-agent.pod.yaml": "VAULT_ADDR"}
        for file, variable in variables.items():
            spec = of_kind("Pod", (KUBERNETES / file).read_text())["shop"]["spec"]
            url = named(spec["containers"][0]["env"], variable)["value"]
            self.assertIn(url.replace("http://", "--listen="), spec["initContainers"][0]["args"])

    def test_the_cache_scales_with_its_application_which_alone_reaches_it(self) -> None:
        text = (KUBERNETES / "cache-sidecar.yaml").read_text()
        target = of_kind("HorizontalPodAutoscaler", text)["shop"]["spec"]["scaleTargetRef"]
        deployment = of_kind(target["kind"], text)[target["name"]]["spec"]
        [sidecar] = deployment["template"]["spec"]["initContainers"]
        [application] = deployment["template"]["spec"]["containers"]
        address = named(application["env"], "CACHE_ADDRESS")["value"]
        self.assertNotIn("replicas", deployment)
        self.assertIn(address.replace("unix://", "--socket="), sidecar["args"])
        self.assertIn(f"--allow-user={application['securityContext']['runAsUser']}", sidecar["args"])
        self.assertIn(f"--metrics-address=0.0.0.0:{sidecar['startupProbe']['httpGet']['port']}", sidecar["args"])
        self.assertEqual([mount["name"] for mount in application["volumeMounts"]], ["claviger-socket"])
        for container in (sidecar, application):
            self.assertIn("cpu", container["resources"]["requests"])

    def test_the_clients_of_the_vault_api_call_the_service_of_a_gateway(self) -> None:
        [service] = [name for name in render("Service", {"proxies": [PROXY]}) if "proxy" in name]
        for file in ("external-secrets.yaml", "secrets-store-csi.yaml"):
            self.assertIn(f" https://{service}.claviger.svc\n", (KUBERNETES / file).read_text())


class Jobs(unittest.TestCase):
    def test_no_task_runs_unless_it_is_enabled(self) -> None:
        self.assertEqual(render("CronJob", nodes(3) | {"jobs": [JOB | {"backup": {"enabled": False}}]}), {})

    def test_no_task_runs_twice_at_once(self) -> None:
        jobs = render("CronJob", FULL)
        self.assertEqual(len(jobs), 6)
        for job in jobs.values():
            self.assertEqual(job["spec"]["concurrencyPolicy"], "Forbid")
            self.assertEqual(job["spec"]["jobTemplate"]["spec"]["podReplacementPolicy"], "Failed")

    def test_a_backup_runs_as_often_as_it_declares(self) -> None:
        for every, schedule in {"15m": "*/15 * * * *", "120m": "0 */2 * * *", "24h": "0 0 * * *"}.items():
            job = render("CronJob", {"jobs": [JOB | {"backup": ON | {"every": every}}]})["claviger-backup-eu"]
            self.assertEqual(job["spec"]["schedule"], schedule)
            self.assertIn(f"--every={every}", pod(job)["containers"][0]["args"])

    def test_a_task_gets_only_the_credentials_of_its_locations(self) -> None:
        secrets = {
            name: [volume["secret"]["secretName"] for volume in pod(job)["volumes"] if "secret" in volume]
            for name, job in render("CronJob", FULL).items()
        }
        self.assertEqual(secrets["claviger-backup-eu"], ["eu-backups", "eu-shares"])
        self.assertEqual(secrets["claviger-drill-eu"], ["eu-backups"])
        self.assertEqual(secrets["claviger-wipe-eu-ann"], ["ann", "ann-shares"])
        self.assertEqual(secrets["claviger-audit-export-eu"], [])

    def test_a_drill_that_counts_the_shares_gets_their_credentials(self) -> None:
        job = JOB | {"sharesCredentials": "shares", "drill": ON | {"args": ["--shares=/s"]}}
        self.assertIn("CLAVIGER_SHARES_CREDENTIALS", json.dumps(render("CronJob", {"jobs": [job]})))

    def test_an_export_that_follows_is_a_deployment(self) -> None:
        export = ON | {"follow": True, "args": ["--jurisdiction=EU", "--https=https://siem.example"]}
        values = {"jobs": [JOB | {"auditExport": export}]}
        deployment = render("Deployment", values)["claviger-audit-export-eu"]
        self.assertEqual(render("CronJob", values), {})
        self.assertIn("--follow", pod(deployment)["containers"][0]["args"])
        self.assertEqual(pod(deployment)["restartPolicy"], "Always")
        spec = deployment["spec"]
        self.assertEqual(spec["selector"]["matchLabels"], spec["template"]["metadata"]["labels"])
        self.assertIn("only auditExport", helm({"jobs": [JOB | {"prune": ON | {"follow": True}}]}).stderr)

    def test_tasks_that_cannot_work_are_refused(self) -> None:
        cases: list[tuple[list[dict[str, Any]], str]] = [
            ([JOB | {"backup": ON | {"every": "45m"}}], "divides neither"),
            ([JOB | {"backup": ON | {"schedule": "0 0 * * 0"}}], "longest gap"),
            ([JOB | {"backup": ON | {"evry": "1h"}}], "evry"),
            ([JOB | {"drill": ON | {"args": ["--every=1h"]}}], "out of args"),
            ([JOB | {"auditExport": ON | {"args": ["--jurisdiction=EU"]}}], "needs a destination"),
            ([JOB | {"renew": ON}], "cannot write to a Secret"),
            ([JOB | {"prune": ON, "endpoints": []}], "set `endpoints`"),
            ([JOB | {"wipe": ON}] * 2, "is there twice"),
            ([{"placement": "eu", "wipe": ON}], "identitySecret"),
            ([{"placement": "eu", "identitySecret": "id", "wipe": ON}], "location `shares`"),
        ]
        for jobs, words in cases:
            with self.subTest(words):
                self.assertIn(words, helm({"jobs": jobs}).stderr)

    def test_every_alert_covers_every_task_whatever_the_release_is_called(self) -> None:
        values = FULL | {"jobAlerts": ON}
        for release in ("claviger", "shop"):
            (group,) = render("PrometheusRule", values, release)[f"{release}-jobs"]["spec"]["groups"]
            names = list(render("CronJob", values, release))
            for rule in group["rules"]:
                (pattern,) = re.findall(r'namespace="keys",cronjob=~"([^"]+)"', rule["expr"])
                self.assertEqual([name for name in names if not re.fullmatch(pattern, name)], [])

    def test_the_examples_of_the_manual_render(self) -> None:
        for page in ("reference/helm-chart.md", "guides/running-the-proxy.md"):
            examples = re.findall(r"```yaml\n(.*?)```", (ROOT / "docs" / page).read_text(), re.DOTALL)
            self.assertTrue(examples)
            for example in examples:
                self.assertEqual(helm(nodes(3) | yaml.safe_load(example)).stderr, "")


class Guides(unittest.TestCase):
    def test_the_readme_has_the_values_of_the_guide(self) -> None:
        (example,) = re.findall(r"```yaml\n(.*?)```", (KUBERNETES / "chart/README.md").read_text(), re.DOTALL)
        self.assertIn(example, (ROOT / "docs/guides/kubernetes-nodes.md").read_text())

    def test_helm_prints_what_the_guides_show(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "topology").symlink_to(ROOT / "topology")
        (folder / "topology.yaml").symlink_to(ROOT / "topology/three.yaml")
        (folder / "ca.pem").write_text(ENROLLED["enrollment"]["authorities"])
        for page in ("kubernetes-nodes.md", "kubernetes-jobs.md", "kubernetes-upgrades.md", "kubernetes-volumes.md"):
            text = (ROOT / "docs/guides" / page).read_text()
            steps = re.findall(r"```sh\n(.*?)```\s*```text\n(.*?)```", text, re.DOTALL)
            self.assertTrue(steps)
            for commands, shown in steps:
                with self.subTest(commands):
                    shell = ["bash", "-eo", "pipefail", "-c", commands]
                    result = subprocess.run(shell, cwd=folder, capture_output=True, text=True, check=False)
                    self.assertEqual(result.returncode, int("# exits with 1" in commands), result.stderr)
                    self.assertRegex(result.stdout + result.stderr, ".*".join(map(re.escape, shown.split("..."))))
