"""Finds the closures that share a symbol in the syntax tree of one file."""

from collections import defaultdict
from dataclasses import dataclass, field
from typing import Any

Node = dict[str, Any]

_CLOSURES = {"closure_expr", "autoclosure_expr"}
_FUNCTIONS = {"func_decl", "accessor_decl", "constructor_decl", "destructor_decl"}
# Each initial value and each default argument outside a body numbers its closures by itself.
_DECLARATIONS_WITHOUT_BODY = {"struct_decl", "class_decl", "enum_decl", "parameter"}


@dataclass(frozen=True)
class _Place:
    """Identifies a closure or a function, since the tree lists some of them twice."""

    kind: str
    # This is the name of a macro's expansion, or empty for the file itself.
    buffer: str
    start: int
    end: int

    @staticmethod
    def of(node: Node) -> "_Place":
        span = node.get("range", {})
        return _Place(node["_kind"], span.get("buffer_id", ""), span.get("start", 0), span.get("end", 0))


@dataclass(frozen=True)
class _Symbol:
    parent: _Place
    kind: str
    number: str
    mangled_type: str


@dataclass
class Closures:
    """The closures of a file, each with the byte offset at which a reader finds it."""

    _offsets: dict[_Symbol, dict[_Place, int]] = field(default_factory=lambda: defaultdict(dict))

    @property
    def count(self) -> int:
        return sum(len(offsets) for offsets in self._offsets.values())

    @property
    def collisions(self) -> list[list[int]]:
        return sorted(sorted(offsets.values()) for offsets in self._offsets.values() if len(offsets) > 1)

    def collect(self, node: Node, parent: _Place | None = None, macro_offset: int = 0) -> None:
        kind = node.get("_kind")
        children = list(node.values())
        if kind == "macro_expansion_expr":
            place = _Place.of(node)
            macro_offset = macro_offset if place.buffer else place.start
            # Only the expansion is compiled, not the arguments as they were written.
            children = [node.get("rewritten")]
        elif kind in _CLOSURES:
            place = _Place.of(node)
            if parent and "discriminator" in node:
                symbol = _Symbol(parent, place.kind, number=node["discriminator"], mangled_type=node["type"])
                self._offsets[symbol][place] = macro_offset if place.buffer else place.start
            parent = place
        elif kind in _FUNCTIONS:
            parent = _Place.of(node)
        elif kind in _DECLARATIONS_WITHOUT_BODY:
            parent = None
        while children:
            child = children.pop()
            if isinstance(child, list):
                children += child
            elif isinstance(child, dict):
                self.collect(child, parent, macro_offset)
