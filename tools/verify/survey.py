"""Finds the parts of all steps, and how each stands on the present inputs."""

from collections.abc import Iterable, Sequence

from verify import dependence
from verify.inputs import Input, Inputs
from verify.part import Part, Step
from verify.records import Records
from verify.schedule import Cost
from verify.standing import Standing, changes, judge


class Survey:
    def __init__(self, steps: Sequence[Step], inputs: Inputs, records: Records) -> None:
        self.steps = steps
        self.inputs = inputs
        self._records = records
        self._of_step: dict[Step, Sequence[Part]] = {}
        self.parts = {part.name: part for step in steps for part in self.parts_of(step)}
        self._common = dependence.of_every_part(inputs)
        self._standings: dict[str, Standing] = {}
        self._repeated: set[str] = set()

    def parts_of(self, step: Step) -> Sequence[Part]:
        if step not in self._of_step:
            self._of_step[step] = step.parts(self.inputs)
        return self._of_step[step]

    def declared(self, part: Part) -> set[Input]:
        return self._common | dependence.declared(part, self.inputs)

    def standing(self, part: Part) -> Standing:
        own = self._own_standing(part)
        if own.record is None and part.covered_by in self.parts and part.name not in self._repeated:
            covering = self._own_standing(self.parts[part.covered_by])
            return own if covering.is_due else covering
        return own

    def due(self, steps: Iterable[Step]) -> list[Part]:
        """Names each part once, and leaves out those that another due part covers."""
        due = {part.name: part for step in steps for part in self.parts_of(step) if self.standing(part).is_due}
        # A part that has failed runs by itself, since nothing else would replace its record.
        return [part for part in due.values() if part.covered_by not in due or self.standing(part).record]

    def has_passed(self, step: Step) -> bool:
        """A step without parts has shown nothing."""
        parts = self.parts_of(step)
        return bool(parts) and not any(self.standing(part).is_due for part in parts)

    def cost(self, part: Part) -> Cost:
        """A failure can end early, so a pass tells more."""
        records = sorted(self._records.of(part.name), key=lambda record: not record.has_passed)
        return Cost(records[0].seconds, records[0].cpu_seconds) if records else Cost()

    def forget_passes(self, part: Part) -> None:
        """Makes the part due. Should the run be killed, the table must not show the result of an earlier attempt."""
        declared = self.declared(part)
        records = self._records.of(part.name)
        kept = [each for each in records if not each.has_passed or changes(part, declared, each, self.inputs)]
        self._records.replace(part.name, kept)
        self._repeated.add(part.name)
        self.reconsider(part)

    def reconsider(self, part: Part) -> None:
        self._standings.pop(part.name, None)

    def _own_standing(self, part: Part) -> Standing:
        if part.name not in self._standings:
            self._standings[part.name] = judge(part, self.declared(part), self._records.of(part.name), self.inputs)
        return self._standings[part.name]
