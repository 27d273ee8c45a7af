"""The pages of the manual, as far as they state figures."""

from collections import Counter
from collections.abc import Mapping, Sequence
from pathlib import Path

from figures import markers
from figures.definitions import Benchmark, Passage, Reporting, Results
from figures.errors import FiguresError
from figures.formats import blocks, paragraph
from figures.outcomes import Outcome


def disagreements(root: Path, benchmarks: Sequence[Benchmark]) -> list[str]:
    """A line for each marker that no benchmark fills, and for each passage without exactly one pair of markers."""
    problems: list[str] = []
    marked: Counter[tuple[str, str, bool]] = Counter()
    for path in sorted([*root.glob("*.md"), *root.glob("docs/**/*.md")]):
        page = str(path.relative_to(root))
        try:
            marked.update((page, span.name, span.is_phrase) for span in markers.spans(path.read_text("utf-8")))
        except FiguresError as error:
            problems.append(f"{page}: {error}")
    defined = Counter((one.page, one.name, one.is_phrase) for benchmark in benchmarks for one in benchmark.passages)
    for key in sorted(marked.keys() | defined.keys()):
        page, name, is_phrase = key
        if marked[key] != 1 or defined[key] != 1:
            kind = "within a line" if is_phrase else "on lines of their own"
            counts = f"{marked[key]} pairs of markers {kind}, and {defined[key]} definitions in tools/figures"
            problems.append(f"{page}: the passage {name} has {counts}")
    return problems


def passages(benchmark: Benchmark, outcomes: Mapping[str, Outcome], origin: str) -> dict[Passage, str]:
    """The text of each passage of a benchmark. `outcomes` are by the names of its commands."""
    results = {name: outcome.results for name, outcome in outcomes.items()}
    missed = missed_bounds(benchmark, outcomes)
    warning = paragraph(f"**Missed bounds:** {'; '.join(missed)}.") if missed else ""
    texts = {passage: _render(passage, results) for passage in benchmark.passages}
    return {one: text if one.is_phrase else blocks(text, warning, paragraph(origin)) for one, text in texts.items()}


def missed_bounds(benchmark: Benchmark, outcomes: Mapping[str, Outcome]) -> list[str]:
    bounded = [command for command in benchmark.commands if command.reporting != Reporting.REFERENCE]
    return [bound for command in bounded for bound in outcomes[command.name].missed_bounds]


def _render(passage: Passage, results: Results) -> str:
    try:
        return passage.render(results)
    except (ArithmeticError, LookupError, TypeError, ValueError) as error:
        raise FiguresError(f"its JSON does not fit the passage {passage.name}: {error!r}") from error


def rewrite(root: Path, texts: Mapping[Passage, str]) -> None:
    """Changes no page unless all have their markers. Pages are read now, so that edits during a long run stay."""
    pages: dict[Path, str] = {}
    for page in sorted({passage.page for passage in texts}):
        own = {passage.name: text for passage, text in texts.items() if passage.page == page}
        try:
            pages[root / page] = markers.replace((root / page).read_text("utf-8"), own)
        except FiguresError as error:
            raise FiguresError(f"{page}: {error}") from error
    for path, text in pages.items():
        # An interruption must not leave half a page.
        draft = path.with_name(f".draft-{path.name}")
        draft.write_text(text, "utf-8")
        draft.replace(path)
