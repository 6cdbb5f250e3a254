"""How the dashboard stores and verifies passwords."""
import base64
import hashlib
import json
import re
import subprocess
from pathlib import Path

from lib.dashboard import Dashboard, dashboard_path, start_dashboard
from lib.nodes import Nodes
from lib.proxy import url_of


def hash_password(typed: str, *words: str) -> subprocess.CompletedProcess:
    return subprocess.run([dashboard_path(), "--hash-password", *words], input=typed,
                          capture_output=True, text=True, timeout=30)


def with_users(nodes: Nodes, text: str, option: str = "--users-file") -> Dashboard:
    server, file = nodes.banyan(), nodes.folder / f"users{len(nodes.nodes)}"
    file.write_text(text)
    return start_dashboard(nodes, url_of(server), option, str(file))


def test_a_hashed_password_is_standard_scrypt_and_logs_in(nodes: Nodes):
    line = hash_password("a b:ü\n", "ann", "operate").stdout
    parts = re.fullmatch(r"ann operate \$scrypt\$ln=15,r=8,p=3\$(\S{22})\$(\S{43})\n", line)
    assert parts, line
    salt, key = (base64.b64decode(part + "==") for part in parts.groups())
    assert key == hashlib.scrypt("a b:ü".encode(), salt=salt, n=1 << 15, r=8, p=3, dklen=32,
                                 maxmem=1 << 26)
    assert hash_password("a b:ü\n", "ann", "operate").stdout != line, "each line has its own salt"
    page = with_users(nodes, line)
    # The first request has a body, which must outlast the verification.
    server = nodes.nodes[0]
    assert page.fetch("/api/proxies/add", "a b:ü", "ann", {"proxy": server.address})[0] == 200
    assert page.fetch("/", "a b", "ann")[0] == 401 == page.fetch("/", "a b:ü", "bob")[0]
    admin = with_users(nodes, line.split()[2], "--password-file")
    assert admin.fetch("/", "a b:ü")[0] == 200
    assert "warning" not in page.log() + admin.log()


def test_older_lines_work_with_one_warning(nodes: Nodes):
    page = with_users(nodes, hash_password("new", "ann", "look").stdout + "bob read plain\n"
                      f"cy edit #{hashlib.sha256(b'digested').hexdigest()}\n")
    for user, password in (("ann", "new"), ("bob", "plain"), ("cy", "digested")):
        assert json.loads(page.fetch("/api/user", password, user)[1])["name"] == user
    (warning,) = [line for line in page.log().splitlines() if "warning" in line]
    assert "users: bob, cy." in warning and "--hash-password NAME ROLE" in warning


def test_bad_input_makes_no_line(nodes: Nodes):
    for typed, words, error in (("\n", ["ann", "look"], "the password is empty"),
                                ("x" * 2000, ["ann", "look"], "longer than 1024 bytes"),
                                ("x", ["ann", "root"], "the role must be"),
                                ("x", ["a b", "look"], "a name must not"),
                                ("x", ["ann"], "needs a name and a role")):
        done = hash_password(typed, *words)
        assert done.returncode != 0 and not done.stdout and error in done.stderr, done


def cpu_ticks(page: Dashboard) -> dict[str, int]:
    """The processor time of each thread, by its name."""
    ticks: dict[str, int] = {}
    for thread in Path(f"/proc/{page.pid}/task").iterdir():
        name, _, rest = (thread / "stat").read_text().partition("(")[2].rpartition(")")
        ticks[name] = ticks.get(name, 0) + sum(map(int, rest.split()[11:13]))
    return ticks


def test_guesses_are_hashed_outside_the_event_loop(nodes: Nodes):
    page = with_users(nodes, hash_password("right", "ann", "look").stdout)
    assert page.fetch("/api/user", "right", "ann")[0] == 200
    before = cpu_ticks(page)
    for guess in ("first", "second"):
        assert page.fetch("/", guess, "unknown")[0] == 401
    after = cpu_ticks(page)
    hashing, serving = (after[name] - before[name] for name in ("passwords", "banyan-dashboar"))
    assert hashing > before["passwords"] / 2, "unknown users are hashed like known ones"
    assert hashing > serving
