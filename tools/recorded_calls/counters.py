"""Follows the counters of calls and errors on the metrics ports."""

import re
import time
import urllib.request
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping

from local_federation.ports import HOST
from local_federation.waiting import PATIENCE_SECONDS

_SERIES = re.compile(r"^claviger_(?:operations|errors)_total\{(.*)\} (\d+)$", re.MULTILINE)
# A node answers with the same text for 20 ms, so a scrape right after another would miss the latest calls.
_CACHE_SECONDS = 0.025
_LABEL = re.compile(r'(\w+)="([^"]*)"')


class Counters:
    """Adds up how much the counters grow between each `start` and the next `stop`."""

    def __init__(self, ports: Mapping[str, int]) -> None:
        self._ports = ports
        self._scraped_at: dict[str, float] = {}
        self._started: dict[str, dict[str, int]] = {}
        self._growth: Counter[tuple[str, str]] = Counter()

    @property
    def is_counting(self) -> bool:
        return bool(self._started)

    def start(self, nodes: Iterable[str]) -> None:
        self._started = {node: self._scrape(node) for node in nodes}

    def stop(self) -> None:
        for node, before in self._started.items():
            for labels, value in self._scrape(node).items():
                self._growth[node, labels] += value - before.get(labels, 0)
        self._started = {}

    def by_operation(self) -> dict[str, dict[str, int]]:
        """Has an entry for every operation that the nodes count, even if it was never called."""
        result: dict[str, dict[str, int]] = defaultdict(dict)
        for (node, text), growth in sorted(self._growth.items()):
            labels = dict(_LABEL.findall(text))
            counts = result[labels["operation"]]
            if growth:
                counts[f"{labels.get('code', 'calls')} at {node}"] = growth
        return dict(sorted(result.items()))

    def _scrape(self, node: str) -> dict[str, int]:
        time.sleep(max(0, self._scraped_at.get(node, 0) + _CACHE_SECONDS - time.monotonic()))
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{HOST}:{self._ports[node]}/metrics", timeout=PATIENCE_SECONDS) as answer:
            text = answer.read().decode()
        self._scraped_at[node] = time.monotonic()
        return {labels: int(value) for labels, value in _SERIES.findall(text)}
