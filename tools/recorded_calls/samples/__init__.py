"""One sound request for every method. A new method needs an entry, and then gets every fault that fits it.

A sample must leave the federation fit for all later calls. Where only a disruptive request can succeed, the sample is
one that is refused late, and `stories`, `partnership`, `divergence` or `disasters` has the call that succeeds.
"""

from recorded_calls.samples.access import ACCESS
from recorded_calls.samples.keys import KEYS, USES
from recorded_calls.samples.leases import LEASES
from recorded_calls.samples.operations import BACKUPS, EVIDENCE, FEDERATION
from recorded_calls.samples.partners import PARTNERS
from recorded_calls.samples.publications import PUBLICATIONS
from recorded_calls.samples.sample import Sample
from recorded_calls.samples.vault import VAULT

SAMPLES: dict[str, Sample] = (
    USES | KEYS | ACCESS | VAULT | EVIDENCE | BACKUPS | FEDERATION | PARTNERS | PUBLICATIONS | LEASES
)
