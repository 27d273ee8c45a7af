"""The methods of a node's API port, as the descriptor set lists them."""

from dataclasses import dataclass
from functools import cache
from typing import Any

from google.protobuf.descriptor_pb2 import FileDescriptorSet
from google.protobuf.descriptor_pool import DescriptorPool
from google.protobuf.message_factory import GetMessageClass

from local_federation import ROOT, RunError

DESCRIPTOR_SET = ROOT / "Sources/Messages/ClientMessages/Protos/claviger.protoset"

Fields = dict[str, Any]


@dataclass(frozen=True)
class Method:
    """`request` and `reply` are message classes."""

    path: str
    request: Any
    reply: Any


@cache
def methods() -> dict[str, Method]:
    """Returns every method by its name without the service."""
    pool = DescriptorPool()
    found: dict[str, Method] = {}
    for file in FileDescriptorSet.FromString(DESCRIPTOR_SET.read_bytes()).file:
        pool.Add(file)
        for service in pool.FindFileByName(file.name).services_by_name.values():
            for method in service.methods:
                if method.name in found:
                    raise RunError(f"Two services have a method {method.name}, and the script cannot tell them apart.")
                found[method.name] = Method(
                    path=f"/{service.full_name}/{method.name}",
                    request=GetMessageClass(method.input_type),
                    reply=GetMessageClass(method.output_type),
                )
    return found


def field_path(method: str, name: str) -> tuple[str, ...] | None:
    """Returns where a request has a common field: in the request itself, or in its message `key`."""
    fields = methods()[method].request.DESCRIPTOR.fields_by_name
    if name in fields:
        # No common field is a message, as the `version` of an imported secret is.
        return None if fields[name].message_type else (name,)
    nested = fields["key"].message_type if "key" in fields else None
    return ("key", name) if nested and name in nested.fields_by_name else None


def merged(fields: Fields, changes: Fields) -> Fields:
    """Returns the fields with the changes applied. Nested messages keep the fields that the changes do not name."""
    result = dict(fields)
    for name, value in changes.items():
        is_nested = isinstance(value, dict) and isinstance(fields.get(name), dict)
        result[name] = merged(fields[name], value) if is_nested else value
    return result
