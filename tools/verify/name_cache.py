"""Asks the kernel's cache of names which folders of an overlay any process has reached.

The kernel reports no lookup that opens nothing, such as a test for a file or an opening in vain. But each lookup leaves
the folders on its way in the cache, and a new overlay begins with none there.
"""

import ctypes
import errno
import os
import struct
from collections.abc import Iterable
from pathlib import Path

_SYS_OPENAT2 = 437
_RESOLVE_CACHED = 0x20
# These are the flags, the mode and the way of resolving.
_ONLY_FROM_CACHE = struct.pack("QQQ", os.O_PATH | os.O_NOFOLLOW | os.O_CLOEXEC, 0, _RESOLVE_CACHED)
# A mount anywhere on the machine makes a lookup from the cache give up at that moment.
_TRIES = 4
# No file has this name. Its absence is the oldest entry of the cache, and so the first that the kernel would drop.
_WITNESS = ".oldest-name-in-the-cache"

_libc = ctypes.CDLL(None, use_errno=True)
_libc.syscall.argtypes = [ctypes.c_long, ctypes.c_long, ctypes.c_char_p, ctypes.c_char_p, ctypes.c_size_t]


class NameCache:
    def __init__(self, overlay: Path) -> None:
        """Nothing in the overlay may have been looked up yet."""
        self._top = os.open(overlay, os.O_PATH | os.O_CLOEXEC)
        os.access(_WITNESS, os.F_OK, dir_fd=self._top)

    def reached(self, folders: Iterable[str]) -> set[str]:
        """The folders are paths from the overlay's top. All count if the kernel has dropped names, or cannot tell."""
        candidates = set(folders)
        found = {folder for folder in candidates if self._look_up(folder or ".") != errno.EAGAIN}
        return found if self._look_up(_WITNESS) == errno.ENOENT else candidates

    def _look_up(self, path: str) -> int:
        """Returns 0, or the number of the error. `EAGAIN` says that the path is not in the cache."""
        for _ in range(_TRIES):
            found = _libc.syscall(_SYS_OPENAT2, self._top, os.fsencode(path), _ONLY_FROM_CACHE, len(_ONLY_FROM_CACHE))
            if found >= 0:
                os.close(found)
                return 0
            if ctypes.get_errno() != errno.EAGAIN:
                return ctypes.get_errno()
        return errno.EAGAIN
