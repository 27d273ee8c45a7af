"""Gives this process a network of its own, and notes the files that it and its descendants open. Both need root.

The kernel reports openings for a whole file system. So each watched folder is covered by an overlay that only this
process and its descendants see, even if they detach, are linked statically or enter namespaces of their own.
"""

import ctypes
import fcntl
import os
import socket
import stat
import struct
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

from verify.name_cache import NameCache

_CLONE_NEWNS = 0x20000
_CLONE_NEWNET = 0x40000000
_MS_BIND = 0x1000
_MS_REC = 0x4000
_MS_SLAVE = 0x80000
_SIOCSIFFLAGS = 0x8914
_IFF_UP = 0x1

_FAN_CLOEXEC = 0x1
_FAN_NONBLOCK = 0x2
_FAN_UNLIMITED_QUEUE = 0x10
_FAN_MARK_ADD = 0x1
_FAN_MARK_FILESYSTEM = 0x100
_FAN_OPEN = 0x20
_FAN_ONDIR = 0x40000000
_AT_FDCWD = -100
# An event has its length, a version, a spare byte, the header's length, a mask, a descriptor and a process.
_EVENT = struct.Struct("IBBHQii")
# Each event that is read opens a descriptor.
_EVENTS_AT_ONCE = 128

_libc = ctypes.CDLL(None, use_errno=True)
_libc.mount.argtypes = [ctypes.c_char_p, ctypes.c_char_p, ctypes.c_char_p, ctypes.c_ulong, ctypes.c_char_p]
_libc.fanotify_mark.argtypes = [ctypes.c_int, ctypes.c_uint, ctypes.c_uint64, ctypes.c_int, ctypes.c_char_p]


def leave_network() -> None:
    _checked("a network namespace", _libc.unshare(_CLONE_NEWNET))
    with socket.socket() as control:
        fcntl.ioctl(control, _SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", _IFF_UP))


class Watch:
    """What is written to a watched folder is lost at the end, except in `writable`."""

    def __init__(
        self, project: Path, hidden: Sequence[str], writable: Path, others: Sequence[Path], layers: Path
    ) -> None:
        """`hidden` has paths from the project's folder that shall seem absent. The other paths are absolute.

        `writable` is not watched, but `others` may be inside it. `layers` is empty.
        """
        _checked("a mount namespace", _libc.unshare(_CLONE_NEWNS))
        _mount("none", Path("/"), flags=_MS_REC | _MS_SLAVE)
        _mount("tmpfs", layers, kind="tmpfs")
        self._writable = writable
        uncovered = os.open(writable, os.O_PATH)
        self._events = {project: _cover(project, layers / "project", hidden)}
        self._names = {project: NameCache(project)}
        _mount(f"/proc/self/fd/{uncovered}", writable, flags=_MS_BIND | _MS_REC)
        os.close(uncovered)
        self._events |= {folder: _cover(folder, layers / str(number)) for number, folder in enumerate(others)}
        self._names |= {folder: NameCache(folder) for folder in others}
        # The working folder would still be the one below the overlay.
        os.chdir(os.getcwd())

    def reached(self, watched: Path, folders: Iterable[str]) -> set[str]:
        """Returns those folders in which a process may have looked for a name. They are paths from `watched`.

        Call it before `opened`, which can look at every name itself.
        """
        return self._names[watched].reached(folders)

    def opened(self) -> set[str]:
        """Returns the absolute paths of the files and folders that were opened."""
        found = set()
        for folder, events in self._events.items():
            openings = set(_read_openings(events))
            inside = {(path, identity) for path, identity in openings if f"{path}/".startswith(f"{folder}/")}
            found |= {path for path, _ in inside}
            # A process with mounts of its own has other paths for the same files.
            if elsewhere := {identity for _, identity in openings - inside}:
                found |= {path for path in self._paths_below(folder) if _identity(os.lstat(path)) in elsewhere}
        return found

    def _paths_below(self, top: Path) -> Iterator[str]:
        yield str(top)
        for folder, folders, files in os.walk(top):
            folders[:] = [name for name in folders if Path(folder, name) != self._writable]
            yield from (os.path.join(folder, name) for name in folders + files)


def _cover(folder: Path, layer: Path, hidden: Sequence[str] = ()) -> int:
    """Returns the descriptor from which the openings in the folder can be read."""
    layers = {"lowerdir": folder, "upperdir": layer, "workdir": layer.with_suffix(".work")}
    layers["upperdir"].mkdir(mode=folder.stat().st_mode)
    layers["workdir"].mkdir()
    for path in hidden:
        (layer / path).parent.mkdir(parents=True, exist_ok=True)
        # In the upper layer, the device 0 says that a name was removed.
        os.mknod(layer / path, stat.S_IFCHR, device=0)
    # Descriptors stand for the paths, because a comma or a colon in a path would end its option.
    descriptors = {option: os.open(path, os.O_PATH) for option, path in layers.items()}
    options = ",".join(f"{option}=/proc/self/fd/{descriptor}" for option, descriptor in descriptors.items())
    _mount("overlay", folder, kind="overlay", options=options)
    for descriptor in descriptors.values():
        os.close(descriptor)

    flags = _FAN_CLOEXEC | _FAN_NONBLOCK | _FAN_UNLIMITED_QUEUE
    events = _checked("fanotify", _libc.fanotify_init(flags, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC))
    flags, mask = _FAN_MARK_ADD | _FAN_MARK_FILESYSTEM, _FAN_OPEN | _FAN_ONDIR
    _checked("fanotify", _libc.fanotify_mark(events, flags, mask, _AT_FDCWD, os.fsencode(folder)))
    return events


def _read_openings(events: int) -> Iterator[tuple[str, tuple[int, int]]]:
    while True:
        try:
            data = os.read(events, _EVENT.size * _EVENTS_AT_ONCE)
        except BlockingIOError:
            return
        for *_, descriptor, _process in _EVENT.iter_unpack(data):
            if descriptor < 0:
                raise OSError("the kernel has lost the names of opened files")
            path = os.readlink(f"/proc/self/fd/{descriptor}").removesuffix(" (deleted)")
            yield path, _identity(os.fstat(descriptor))
            os.close(descriptor)


def _identity(status: os.stat_result) -> tuple[int, int]:
    return status.st_dev, status.st_ino


def _mount(source: str, target: Path, kind: str = "", flags: int = 0, options: str = "") -> None:
    status = _libc.mount(source.encode(), os.fsencode(target), kind.encode(), flags, options.encode())
    _checked(f"mounting {target}", status)


def _checked(what: str, status: int) -> int:
    if status < 0:
        raise OSError(f"{what} is refused: {os.strerror(ctypes.get_errno())}")
    return status
