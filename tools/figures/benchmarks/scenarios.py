"""Turns chaos scenarios into commands, and their worst figures into sentences."""

from dataclasses import dataclass
from fnmatch import fnmatch

from figures.definitions import Command, Reporting, Results
from figures.formats import duration, failed_calls, percent, whole
from local_federation.programs import ROOT

_SHARES = ("goodput", "ordinaryShare", "partnerServes")
_COUNTS = ("turnovers", "waitingEpochs")
_ERRORS = ("writeErrors", "cryptoErrors", "affectedCryptoErrors", "kubernetesErrors", "stormErrors")
# Names for the worst of several measures.
_UNIONS: dict[str, tuple[str, ...]] = {"anyCryptoGap": ("cryptoGap", "affectedCryptoGap")}


def scenario_names() -> list[str]:
    return sorted(path.stem for path in (ROOT / "chaos").glob("*.yaml"))


def play(scenario: str) -> Command:
    line = f"{{bin}}/claviger-chaos run {scenario} --report {{scratch}}"
    return Command(f"chaos-{scenario}", line, reporting=Reporting.SCENARIO)


@dataclass(frozen=True)
class Statement:
    """Words about some scenarios. `{MEASURE}` stands for its worst figure in them, and `{failed}` for a sentence."""

    template: str
    # Names of scenarios with blanks between them. They may have wildcards.
    patterns: str

    @property
    def scenarios(self) -> list[str]:
        return [name for name in scenario_names() if any(fnmatch(name, one) for one in self.patterns.split())]

    def render(self, results: Results) -> str:
        return self.template.format_map(_WorstFigures([results[play(name).name] for name in self.scenarios]))


@dataclass(frozen=True)
class _WorstFigures:
    # The figures of each scenario, by measure.
    runs: list[dict[str, float]]

    def __getitem__(self, measure: str) -> str:
        if measure == "failed":
            return failed_calls(sum(run.get(errors, 0) for run in self.runs for errors in _ERRORS))
        names = _UNIONS.get(measure, (measure,))
        figures = [run[name] for run in self.runs for name in names if name in run]
        if not figures:
            raise KeyError(measure)
        if measure in _SHARES:
            return percent(min(figures))
        return whole(sum(figures)) if measure in _COUNTS else duration(max(figures))
