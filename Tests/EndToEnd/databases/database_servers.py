"""Debian's PostgreSQL and MariaDB, and the newest PostgreSQL, on 127.0.0.1, prepared as the guide says."""

import contextlib
import os
import pwd
import secrets
import shutil
import signal
import subprocess
import tempfile
from abc import ABC, abstractmethod
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Self

import pytest
from page_blocks import snippets, substituted

from local_federation import ROOT, Ports, Result, RunError, Server, wait_for
from local_federation.commands import run_command

UNPACKED = ROOT / ".build/databases"
NEWEST = ROOT / ".build/postgresql"
GUIDE = "databases.md"
ROTATION_GUIDE = "database-rotation.md"
RUNNING_GUIDE = "running-claviger-database.md"

needs_databases = pytest.mark.skipif(
    not all((folder / "installed").exists() for folder in (UNPACKED, NEWEST)),
    reason="SKIPPED: PostgreSQL and MariaDB are missing; run make deps-databases",
)


class Database(ABC):
    """A server with the database `shop`, its table `orders`, and the guide's roles. It offers TLS."""

    engine: str
    # The section of the guide that prepares it.
    heading: str
    list_accounts: str
    server: Server

    def __init__(self) -> None:
        self.folder = Path(tempfile.mkdtemp(prefix="claviger-database-"))
        self._ports = Ports()
        self.port = self._ports.reserve()
        self.admin_password = secrets.token_hex(16)
        # No client reads the user's own settings.
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(self.folder), "LC_ALL": "C.UTF-8"}

    def __enter__(self) -> Self:
        with contextlib.ExitStack() as cleanup:
            cleanup.callback(self.__exit__)
            self.authority = self.certificate("server")
            self.initialize()
            self.start()
            self.sql("CREATE DATABASE shop;", database="")
            self.sql("CREATE TABLE orders (id INT); INSERT INTO orders VALUES (7);")
            self.sql(substituted(*snippets(GUIDE, self.heading), {"ADMIN_PASSWORD": self.admin_password}))
            cleanup.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        if hasattr(self, "server"):
            self.stop()
        self._ports.close()
        shutil.rmtree(self.folder)

    def run(self, *command: str, stdin: str = "", check: bool = True) -> Result:
        return run_command(command, folder=self.folder, environment=self.environment, stdin=stdin.encode(), check=check)

    def certificate(self, name: str) -> Path:
        """Makes NAME.key and a self-signed certificate for 127.0.0.1."""
        options = f"-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {name}.key -out {name}.pem"
        self.run(*f"openssl req -x509 {options} -subj /CN={name} -addext subjectAltName=IP:127.0.0.1".split())
        return self.folder / f"{name}.pem"

    def start(self) -> None:
        self.server.start(is_ready=lambda: self.run(*self.superuser(""), stdin="SELECT 1;", check=False).code == 0)

    def kill(self) -> None:
        self.server.kill()

    def stop(self) -> None:
        self.kill()

    def sql(self, statements: str, *, database: str = "shop") -> list[str]:
        """Runs statements as the superuser, and returns the rows."""
        return self.run(*self.superuser(database), stdin=statements).text.splitlines()

    def run_as(self, user: str, password: str, statements: str) -> Result:
        return self.run(*self.client(user, password), stdin=statements, check=False)

    def admits(self, user: str, password: str) -> bool:
        """Whether the login can read the table. Any other failure than a refused login is an error."""
        result = self.run_as(user, password, "SELECT min(id) FROM orders;")
        is_refusal = any(words in result.stderr for words in ("authentication failed", "Access denied", "is locked"))
        assert result.text == "7\n" or is_refusal, result.stderr
        return result.code == 0

    @contextmanager
    def session(self, user: str, password: str, statements: str = "") -> Iterator[None]:
        """Runs the statements, and keeps the session open."""
        pipe = subprocess.PIPE
        command = self.client(user, password)
        with subprocess.Popen(command, env=self.environment, stdin=pipe, stdout=pipe, text=True) as client:
            try:
                client.stdin.write(f"{statements} SELECT 'open';\n")
                client.stdin.flush()
                assert "open\n" in iter(client.stdout.readline, "")
                yield
            finally:
                client.kill()

    def accounts(self, prefix: str = "") -> set[str]:
        return {name for name in self.sql(self.list_accounts) if name.startswith(prefix)}

    def settings(self) -> dict[str, Any]:
        """Returns the field `server` of the program's file, without `passwordFile`."""
        return {"engine": self.engine, "host": "127.0.0.1", "port": self.port, "user": "claviger"}

    @abstractmethod
    def initialize(self) -> None: ...

    @abstractmethod
    def superuser(self, database: str) -> list[str]: ...

    @abstractmethod
    def client(self, user: str, password: str) -> list[str]: ...

    @abstractmethod
    def quoted(self, name: str) -> str: ...

    @abstractmethod
    def users_with_sessions(self) -> list[str]:
        """Returns the user of each session, also if its account is gone."""

    @abstractmethod
    def create_standing(self, first: str, second: str) -> None:
        """Creates two accounts as the guide does."""

    @abstractmethod
    def set_locked(self, user: str, is_locked: bool) -> None: ...

    @abstractmethod
    def take_lock(self, prefix: str) -> str:
        """Returns the statement that takes the lock of the program with this prefix."""

    @abstractmethod
    def is_locked(self, prefix: str) -> bool: ...


class PostgreSQL(Database):
    engine = "postgresql"
    heading = "PostgreSQL"
    list_accounts = "SELECT rolname FROM pg_roles;"
    _PSQL = (str(UNPACKED / "usr/lib/postgresql/15/bin/psql"), "-XqAt", "--set=ON_ERROR_STOP=1")

    def initialize(self) -> None:
        self._programs = self.copy_programs(self.folder)
        self._prepare()
        self._configure()

    def upgrade(self) -> None:
        """Moves the data to the newest version with pg_upgrade, and starts that."""
        # PostgreSQL 15.20 gives columns the option pg_attver, which 18.6 refuses to restore.
        self.sql("UPDATE pg_attribute SET attoptions = NULL WHERE attoptions IS NOT NULL;")
        self.server.send_signal(signal.SIGINT)
        wait_for("PostgreSQL has shut down", lambda: not (self.folder / "data/postmaster.pid").exists())
        self.server.kill()
        earlier = self._programs
        (self.folder / "data").rename(self.folder / "earlier")
        self._programs = NewestPostgreSQL.copy_programs(self.folder)
        self._prepare()
        places = [f"--old-bindir={earlier}", "--old-datadir=earlier", "--new-datadir=data"]
        ports = [f"--old-port={self._ports.reserve()}", f"--new-port={self._ports.reserve()}"]
        self.run(
            *self._as_user, str(self._programs / "pg_upgrade"), *places, *ports, "--username=postgres", "--no-sync"
        )
        self._configure()
        self.start()

    @contextmanager
    def standby(self) -> Iterator[None]:
        """Runs a hot standby of this server."""
        source = [f"--host={self.folder}", f"--port={self.port}", "--username=postgres"]
        options = ["--pgdata=standby", "--write-recovery-conf", "--checkpoint=fast", "--no-sync"]
        self.run(*self._as_user, str(self._programs / "pg_basebackup"), *source, *options)
        command = [*self._as_user, str(self._programs / "postgres"), "-D", "standby", "--listen_addresses="]
        command += [f"--port={self._ports.reserve()}", f"--unix_socket_directories={self.folder}"]
        server = Server(command, log=self.folder / "standby.log", environment=self.environment)
        server.start(is_ready=lambda: self.sql("SELECT state FROM pg_stat_replication;") == ["streaming"])
        try:
            yield
        finally:
            server.send_signal(signal.SIGQUIT)
            with contextlib.suppress(RunError):
                wait_for("the standby has ended", lambda: not (self.folder / "standby/postmaster.pid").exists())
            server.kill()

    @staticmethod
    def copy_programs(folder: Path) -> Path:
        """The server refuses to run as root, and another user may not reach the checkout."""
        for part in ("usr/lib/postgresql", "usr/share/postgresql"):
            shutil.copytree(UNPACKED / part, folder / part, ignore=shutil.ignore_patterns("bitcode", "man"))
        return folder / "usr/lib/postgresql/15/bin"

    def _prepare(self) -> None:
        self._as_user = []
        if os.getuid() == 0:
            nobody = pwd.getpwnam("nobody")
            self.run("chown", "-R", str(nobody.pw_uid), str(self.folder))
            self._as_user = ["setpriv", f"--reuid={nobody.pw_uid}", f"--regid={nobody.pw_gid}", "--clear-groups"]
        options = ["--username=postgres", "--auth-local=trust", "--auth-host=scram-sha-256", "--no-sync"]
        self.run(*self._as_user, str(self._programs / "initdb"), *options, "--data-checksums", "data")

    def _configure(self) -> None:
        settings = {
            "listen_addresses": "127.0.0.1",
            "port": self.port,
            "unix_socket_directories": self.folder,
            "ssl": "on",
            "ssl_cert_file": self.authority,
            "ssl_key_file": self.folder / "server.key",
            "jit": "off",
            # A crash then loses the latest commits, unless the program asks for more.
            "synchronous_commit": "off",
            "wal_writer_delay": "10s",
            "log_statement": "ddl",
        }
        command = [*self._as_user, str(self._programs / "postgres"), "-D", "data"]
        command += [f"--{name}={value}" for name, value in settings.items()]
        self.server = Server(command, log=self.folder / "log", environment=self.environment)

    def kill(self) -> None:
        # Each backend has a process group of its own.
        self.server.send_signal(signal.SIGSTOP)
        pid = (self.folder / "data/postmaster.pid").read_text().split()[0]
        backends = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        for backend in backends:
            os.kill(int(backend), signal.SIGKILL)
        wait_for("the backends are dead", lambda: not any(Path(f"/proc/{b}/cmdline").read_bytes() for b in backends))
        self.server.kill()

    def stop(self) -> None:
        # Unlike a kill, this gives the shared memory back.
        self.server.send_signal(signal.SIGQUIT)
        with contextlib.suppress(RunError):
            wait_for("PostgreSQL has ended", lambda: not (self.folder / "data/postmaster.pid").exists(), seconds=10)
        self.server.kill()

    def superuser(self, database: str) -> list[str]:
        place = [f"--host={self.folder}", f"--port={self.port}", f"--dbname={database or 'postgres'}"]
        return ["env", "PGOPTIONS=-c synchronous_commit=on", *self._PSQL, *place, "--username=postgres"]

    def client(self, user: str, password: str) -> list[str]:
        place = ["--host=127.0.0.1", f"--port={self.port}", "--dbname=shop"]
        return ["env", f"PGPASSWORD={password}", "PGSSLMODE=disable", *self._PSQL, *place, f"--username={user}"]

    def settings(self) -> dict[str, Any]:
        return {**super().settings(), "database": "shop"}

    def quoted(self, name: str) -> str:
        return '"' + name.replace('"', '""') + '"'

    def users_with_sessions(self) -> list[str]:
        return self.sql("SELECT coalesce(usename, 'dropped') FROM pg_stat_activity WHERE usesysid IS NOT NULL;")

    def create_standing(self, first: str, second: str) -> None:
        statements = snippets(ROTATION_GUIDE, "Create two accounts")[0]
        self.sql(substituted(statements, {"shop_a": self.quoted(first), "shop_b": self.quoted(second)}))

    def set_locked(self, user: str, is_locked: bool) -> None:
        self.sql(f"ALTER ROLE {self.quoted(user)} {'NOLOGIN' if is_locked else 'LOGIN'};")

    def take_lock(self, prefix: str) -> str:
        return f"SELECT pg_advisory_lock(hashtextextended('leases {prefix}', 0));"

    def is_locked(self, prefix: str) -> bool:
        return self.sql(f"SELECT pg_try_advisory_lock(hashtextextended('leases {prefix}', 0));") == ["f"]


class NewestPostgreSQL(PostgreSQL):
    """From version 16 on, an administrator needs the ADMIN OPTION of each role that it changes."""

    @staticmethod
    def copy_programs(folder: Path) -> Path:
        unused = shutil.ignore_patterns("*.a", "bitcode", "doc", "man")
        for part in ("bin", "lib", "share"):
            shutil.copytree(NEWEST / part, folder / "newest" / part, symlinks=True, ignore=unused)
        return folder / "newest/bin"


class MariaDB(Database):
    engine = "mariadb"
    heading = "MariaDB"
    list_accounts = "SELECT User FROM mysql.global_priv;"
    _CLIENT = (str(UNPACKED / "usr/bin/mariadb"), "--no-defaults", "--skip-column-names", "--raw", "--unbuffered")
    _OWNER = pwd.getpwuid(os.getuid()).pw_name

    def __init__(self, *options: str) -> None:
        super().__init__()
        self._options = options

    def initialize(self) -> None:
        options = ["--no-defaults", f"--basedir={UNPACKED / 'usr'}", f"--datadir={self.folder / 'data'}"]
        options += ["--skip-name-resolve", "--innodb-log-file-size=8M"]
        # A server that starts deletes all temporary tables in that folder, also those of another server.
        options += [f"--tmpdir={self.folder}"]
        owner = f"--auth-root-socket-user={self._OWNER}"
        self.run(str(UNPACKED / "usr/bin/mariadb-install-db"), *options, owner, "--skip-test-db")
        options += [f"--user={self._OWNER}", f"--socket={self.folder / 'socket'}"]
        options += ["--bind-address=127.0.0.1", f"--port={self.port}"]
        options += [f"--ssl-cert={self.authority}", f"--ssl-key={self.folder / 'server.key'}"]
        # The program must not depend on the server's usual way of quoting.
        options += ["--sql-mode=NO_BACKSLASH_ESCAPES"]
        command = [str(UNPACKED / "usr/sbin/mariadbd"), *options, *self._options]
        self.server = Server(command, log=self.folder / "log", environment=self.environment)

    def superuser(self, database: str) -> list[str]:
        return [*self._CLIENT, f"--socket={self.folder / 'socket'}", f"--user={self._OWNER}", *database.split()]

    def client(self, user: str, password: str) -> list[str]:
        place = ["--host=127.0.0.1", f"--port={self.port}", "--skip-ssl"]
        return [*self._CLIENT, *place, f"--user={user}", f"--password={password}", "shop"]

    def quoted(self, name: str) -> str:
        return "`" + name.replace("`", "``") + "`"

    def users_with_sessions(self) -> list[str]:
        return self.sql("SELECT USER FROM information_schema.PROCESSLIST;")

    def create_standing(self, first: str, second: str) -> None:
        statements = snippets(ROTATION_GUIDE, "Create two accounts")[1]
        self.sql(substituted(statements, {"shop_a": self.quoted(first), "shop_b": self.quoted(second)}))

    def set_locked(self, user: str, is_locked: bool) -> None:
        self.sql(f"ALTER USER {self.quoted(user)} ACCOUNT {'LOCK' if is_locked else 'UNLOCK'};")

    def take_lock(self, prefix: str) -> str:
        return f"SELECT GET_LOCK(SHA2('leases {prefix}', 256), 60);"

    def is_locked(self, prefix: str) -> bool:
        return self.sql(f"SELECT IS_FREE_LOCK(SHA2('leases {prefix}', 256));") == ["0"]


POSTGRESQLS = [PostgreSQL, NewestPostgreSQL]
ENGINES = [*POSTGRESQLS, MariaDB]
