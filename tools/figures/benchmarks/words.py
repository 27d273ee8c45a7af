"""Words and options that several benchmarks share."""

THREE_NODES = "--topology topology/three.yaml"
# The shortest measurement of a load, for trials.
MOMENT = "--seconds 1 --warmup 0.2"
# The programs of version 0.2, which `make released` provides.
EARLIER_PROGRAMS = ".build/released/b57767f/bin"


def call_name(operation: str) -> str:
    """The API's name for a workload of `claviger-bench`, such as `EncryptBatch` for `encryptBatch`."""
    return operation[0].upper() + operation[1:]
