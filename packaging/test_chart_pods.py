"""How the chart fits into a platform: the options of pods, Services and monitors."""

import unittest
from typing import Any

from chart_rendering import ENROLLED, FULL, ON, PROXY, SIGNER, helm, named, nodes, objects, pod, render

PLUGIN = "claviger-kms-plugin"


def templates(changes: dict[str, Any]) -> dict[str, Any]:
    """The template of every kind of pod, by its object's name."""
    found = {}
    for values in (ENROLLED | {"proxies": [PROXY], "plugin": ON}, SIGNER):
        for (kind, name), item in objects(values | {"openShift": False} | changes).items():
            if kind in ("StatefulSet", "Deployment", "DaemonSet", "Job", "CronJob"):
                found[name] = item["spec"].get("jobTemplate", item)["spec"]["template"]
            elif kind == "Pod":
                found[name] = item
    return found


class Options(unittest.TestCase):
    def test_every_pod_gets_the_common_ones_and_the_plugin_stays_where_it_is(self) -> None:
        common = {"annotations": {"a": "b"}, "nodeSelector": {"pool": "keys"}, "env": [{"name": "A", "value": "b"}]}
        found = templates({"priorityClassName": "keys", "commonLabels": {"team": "a"}, "pods": {"all": common}})
        self.assertEqual(len(found), 13)
        for name, template in found.items():
            with self.subTest(name):
                spec = template["spec"]
                self.assertEqual(template["metadata"]["labels"]["team"], "a")
                self.assertEqual(template["metadata"]["annotations"]["a"], "b")
                self.assertEqual(spec["priorityClassName"], "system-node-critical" if name == PLUGIN else "keys")
                self.assertEqual("pool" in spec["nodeSelector"], name != PLUGIN)
                self.assertEqual(common["env"][0] in spec["containers"][0].get("env", []), name != PLUGIN)  # type: ignore[index]

    def test_each_kind_gets_its_own(self) -> None:
        kinds = ("nodes", "proxies", "jobs", "plugin", "signer", "hooks")
        found = templates({"pods": {kind: {"priorityClassName": kind} for kind in kinds}})
        self.assertEqual({template["spec"]["priorityClassName"] for template in found.values()}, set(kinds))

    def test_an_entry_adds_to_its_kind_and_to_no_other_entry(self) -> None:
        sets = render("StatefulSet", FULL)
        node, agent = pod(sets["claviger-3"])["containers"]
        self.assertEqual((node["args"][-1], agent["name"]), ("--log-level=info", "agent"))
        self.assertEqual(node["resources"]["requests"], {"cpu": "500m", "memory": "1Gi"})
        other = pod(sets["claviger-eu-2"])
        self.assertEqual(len(other["containers"]), 1)
        self.assertEqual([toleration["key"] for toleration in other["tolerations"]], ["keys", "platform"])

    def test_none_moves_a_pod_out_of_its_region_or_its_selector(self) -> None:
        region = "topology.kubernetes.io/region"
        options = {"nodeSelector": {region: "us"}, "labels": {"claviger/node": "x"}}
        values = nodes(1) | {"pods": {"nodes": options}, "commonLabels": {"app.kubernetes.io/name": "x"}}
        spec = render("StatefulSet", values)["claviger-n0"]["spec"]
        self.assertEqual(spec["template"]["spec"]["nodeSelector"], {region: "r"})
        self.assertEqual(spec["template"]["metadata"]["labels"], spec["selector"]["matchLabels"])
        made = objects(FULL)
        self.assertIn("podAntiAffinity", pod(made["StatefulSet", "claviger-eu-1"])["affinity"])
        affinity = pod(made["Deployment", "claviger-proxy-eu"])["affinity"]["nodeAffinity"]
        terms = affinity["requiredDuringSchedulingIgnoredDuringExecution"]["nodeSelectorTerms"]
        keys = [[expression["key"] for expression in term["matchExpressions"]] for term in terms]
        self.assertEqual(keys, [[region, "pool"], [region, "spare"]])

    def test_openshift_chooses_the_user(self) -> None:
        allowed = {"name", "configMap", "secret", "projected", "emptyDir", "persistentVolumeClaim"}
        for name, template in templates({"openShift": True}).items():
            if name == PLUGIN:
                continue
            spec = template["spec"]
            self.assertLessEqual(
                set(spec["securityContext"]), {"runAsNonRoot", "seccompProfile", "fsGroupChangePolicy"}
            )
            self.assertLessEqual({key for volume in spec.get("volumes", []) for key in volume}, allowed)
            for container in spec.get("initContainers", []) + spec["containers"]:
                self.assertEqual(container["securityContext"]["capabilities"], {"drop": ["ALL"]})
                self.assertNotIn("runAsUser", container["securityContext"])

    def test_a_digest_names_the_image_of_every_container(self) -> None:
        digest = FULL["image"]["digest"]
        found = templates({"image": {"digest": digest, "pullPolicy": "Always"}})
        specs = [template["spec"] for template in found.values()]
        containers = [container for spec in specs for container in spec.get("initContainers", []) + spec["containers"]]
        images = {(container["image"], container["imagePullPolicy"]) for container in containers}
        self.assertEqual(images, {(f"registry.example/claviger@{digest}", "Always")})

    def test_what_would_keep_a_hook_from_ending_is_refused(self) -> None:
        for kind in ("all", "hooks"):
            self.assertIn("containers", helm({"pods": {kind: {"containers": []}}}).stderr)


class Objects(unittest.TestCase):
    def test_all_have_the_common_labels_and_annotations(self) -> None:
        common = {key: FULL[key] for key in ("commonLabels", "commonAnnotations")}
        for values in (FULL | {"jobAlerts": ON}, ENROLLED | common, SIGNER | common):
            for key, item in objects(values).items():
                with self.subTest(key):
                    self.assertLessEqual(FULL["commonLabels"].items(), item["metadata"]["labels"].items())
                    self.assertLessEqual(FULL["commonAnnotations"].items(), item["metadata"]["annotations"].items())

    def test_a_node_has_its_own_service_volumes_and_identity(self) -> None:
        made = objects(FULL)
        service = made["Service", "claviger-3"]
        self.assertLessEqual({"example.org/address", "example.org/internal"}, set(service["metadata"]["annotations"]))
        self.assertNotIn("example.org/address", made["Service", "claviger-eu-1"]["metadata"]["annotations"])
        self.assertEqual([port["nodePort"] for port in service["spec"]["ports"]], [30101, 30201, 30701])
        claims = made["StatefulSet", "claviger-3"]["spec"]["volumeClaimTemplates"]
        self.assertEqual([claim["spec"]["resources"]["requests"]["storage"] for claim in claims], ["50Gi", "20Gi"])
        spec = pod(made["StatefulSet", "claviger-3"])
        node = spec["containers"][0]
        for option, volume in (("identity", "identity"), ("salvage", "salvage-0")):
            self.assertIn(f"--{option}={named(node['volumeMounts'], volume)['mountPath']}", node["args"])
        self.assertEqual([container["name"] for container in spec["initContainers"]], ["module"])
        self.assertEqual([word for word in node["args"] if word.startswith("--signer")], [])

    def test_node_ports_need_a_service_that_has_them(self) -> None:
        node = {"name": "a", "region": "r", "service": {"nodePorts": {"peer": 30101}}}
        self.assertIn("needs the service type", helm({"nodes": [node]}).stderr)
        self.assertIn("nodePorts", helm({"service": {"type": "NodePort", "nodePorts": {}}}).stderr)

    def test_a_node_that_fails_the_probe_of_the_budget_stays_reachable(self) -> None:
        made = objects(nodes(1) | {"disruptionBudget": {"probe": True}})
        (node,) = pod(made["StatefulSet", "claviger-n0"])["containers"]
        self.assertEqual(node["readinessProbe"]["httpGet"]["path"], "/quorumz")
        self.assertTrue(made["Service", "claviger-n0"]["spec"]["publishNotReadyAddresses"])

    def test_monitors_scrape_under_the_names_that_the_alerts_use(self) -> None:
        made = objects(FULL)
        for name, job, port in (("nodes", "claviger", 7301), ("plugin", "claviger-plugin", 7311)):
            monitor, service = (made[kind, f"claviger-{name}-metrics"] for kind in ("ServiceMonitor", "Service"))
            wanted = monitor["spec"]["selector"]["matchLabels"].items()
            services = [item for (kind, _), item in made.items() if kind == "Service"]
            self.assertEqual([item for item in services if wanted <= item["metadata"]["labels"].items()], [service])
            self.assertEqual((service["spec"]["clusterIP"], service["spec"]["ports"][0]["port"]), ("None", port))
            self.assertIn({"targetLabel": "job", "replacement": job}, monitor["spec"]["endpoints"][0]["relabelings"])
