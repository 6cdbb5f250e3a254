"""The Debian packages on machines with nothing on them: ./dev package --prove."""
import json
import re
import shutil
import time
from subprocess import run

from lib.bare import Bare
from lib.load import Writer
from lib.machine import PACKAGES, At, fenced, running
from lib.nodes import ROOT, Nodes
from lib.resp import Client
from lib.wait import wait_until


def test_it_is_installed_upgraded_under_load_removed_and_purged(nodes: Nodes):
    machine = running(nodes)
    try:
        machine.install("/packages/previous")
        machine.answers(6379)
        assert machine.shell("stat -c %U /proc/$(systemctl show -P MainPID banyan)") == "banyan\n"
        assert machine.shell("stat -c '%U %a' /var/lib/banyan /etc/banyan/banyan.conf").split() \
            == ["banyan", "750", "banyan", "640"]
        machine.shell("systemctl start banyan@6380")
        machine.answers(6380)
        assert machine.call(6380, "CONFIG", "GET", "dir")[1] == b"/var/lib/banyan/6380"
        assert machine.call(6380, "CONFIG", "REWRITE") == "OK"
        machine.shell("echo '# mine' | tee -a /etc/banyan/*.conf /etc/logrotate.d/banyan")
        process = machine.shell("systemctl show -P MainPID banyan banyan@6380")
        with machine.space.inside(), Writer(At(6379)) as writer:
            wait_until(lambda: len(writer.acknowledged) > 1000, "writes", 20)
            machine.install()
            done = len(writer.acknowledged)
            wait_until(lambda: len(writer.acknowledged) > done + 1000, "writes go on", 20)
            writer.stop()
            assert writer.missing(At(6379), writer.acknowledged) == []
        assert machine.shell("systemctl show -P MainPID banyan banyan@6380") != process
        assert "# mine" in machine.shell("cat /etc/banyan/banyan.conf")
        machine.answers(6380)
        machine.shell("apt-get remove -yq banyan")
        assert machine.shell("grep -l banyan /proc/[0-9]*/comm || true") == ""
        assert "appendonlydir" in machine.shell("ls /var/lib/banyan")
        machine.install()
        wait_until(lambda: machine.call(6379, "GET", "count"), "the data are there again", 20)
        machine.shell("apt-get purge -yq banyan")
        left = machine.shell("find / -xdev -path /proc -prune -o -name '*banyan*' -print "
                             "| grep -v /packages || true")
        assert left == "", left
    finally:
        machine.close()


test_it_is_installed_upgraded_under_load_removed_and_purged.limit_s = 240


def test_pages_completion_and_doctor_work_where_it_is_installed(nodes: Nodes):
    machine = running(nodes, "man-db", "bash-completion")
    try:
        readme = (ROOT / "README.md").read_text()
        line = re.findall("^sudo (apt install .*)", readme, re.MULTILINE)[0]
        machine.shell(f"mkdir /build; ln -s /packages /build/packages; cd /; yes | {line}")
        machine.answers(6379)
        machine.shell("apt-get install -yq man-db bash-completion")
        # Minimal systems leave out man pages when they install a package.
        machine.shell("dpkg-deb --extract /packages/banyan_*.deb /unpacked")
        for page, text in (("banyan.1", "takeover"), ("banyan.conf.5", "maxmemory-policy"),
                           ("banyan-server.1", "Sentinel"), ("banyan-commands.7", "ZADD key")):
            file = f"/unpacked/usr/share/man/man{page[-1]}/{page}.gz"
            assert text in machine.shell(f"man -l {file} | col -b"), page
        completed = machine.shell(
            "source /usr/share/bash-completion/completions/banyan; COMP_CWORD=3; "
            "COMP_WORDS=(banyan server --appendfsync al); _banyan; echo ${COMPREPLY[@]}")
        assert completed == "always\n"
        assert "Nothing is wrong." in machine.shell("banyan doctor")
        machine.shell("logrotate --force /etc/logrotate.d/banyan")
        assert "banyan.log.1" in machine.shell("ls /var/log/banyan")
    finally:
        machine.close()


test_pages_completion_and_doctor_work_where_it_is_installed.limit_s = 120


def test_a_sentinel_group_replaces_its_primary(nodes: Nodes, version=12):
    machine = running(nodes, version=version)
    try:
        machine.install()
        machine.shell("systemctl start banyan@6380 banyan@6381")
        for port in (6380, 6381):
            machine.answers(port)
            machine.call(port, "REPLICAOF", "127.0.0.1", 6379)
            machine.call(port, "CONFIG", "REWRITE")
        machine.shell("systemctl start banyan-sentinel banyan-sentinel@26380 banyan-sentinel@26381")
        for port in (26379, 26380, 26381):
            machine.answers(port)
            machine.call(port, "SENTINEL", "MONITOR", "mymaster", "127.0.0.1", 6379, 2)
            machine.call(port, "SENTINEL", "SET", "mymaster", "down-after-milliseconds", 500)

        def knows_all() -> bool:
            return machine.call(26379, "SENTINEL", "CKQUORUM", "mymaster").startswith("OK 3") and \
                len(machine.call(26379, "SENTINEL", "REPLICAS", "mymaster")) == 2
        wait_until(knows_all, "the Sentinels know each other", 30)
        machine.call(6379, "SET", "k", "v")
        assert machine.call(6379, "WAIT", 2, 5000) == 2
        machine.shell("systemctl kill --signal KILL banyan; systemctl stop banyan")
        new = wait_until(lambda: next(
            (port for port in (6380, 6381) if machine.call(port, "ROLE")[0] == b"master"), None),
            "a new primary", 30)
        assert machine.call(new, "GET", "k") == b"v"
        machine.shell("sed -i 's|redis:.*|redis+sentinel://127.0.0.1,127.0.0.1:26380/mymaster|' "
                      "/etc/banyan/proxy.conf; systemctl start banyan-proxy banyan-proxy@6391")
        assert machine.call(6390, "GET", "k") == b"v"
        machine.call(6391, "PING")
        found = machine.shell("banyan doctor 127.0.0.1:26380 || [ $? = 1 ]")
        assert "If 127.0.0.1 failed" in found, found
    finally:
        machine.close()


def test_a_sentinel_group_replaces_its_primary_on_debian_13(nodes: Nodes):
    test_a_sentinel_group_replaces_its_primary(nodes, 13)


test_a_sentinel_group_replaces_its_primary.limit_s = 180
test_a_sentinel_group_replaces_its_primary_on_debian_13.limit_s = 180


def test_proxies_relays_and_dashboards_are_services(nodes: Nodes):
    machine = running(nodes, "curl")
    try:
        machine.install("/packages/previous")
        machine.answers(6379)
        machine.shell("apt-get install -yq --no-install-recommends curl")
        assert machine.shell("systemctl list-units --plain --no-legend 'banyan*'").split()[0] \
            == "banyan.service"
        assert "failed" in machine.shell("systemctl start banyan-relay 2>&1 || sleep 1; "
                                         "systemctl is-active banyan-relay || true")
        assert machine.shell("systemctl show -P NRestarts banyan-relay") == "0\n"
        assert "expected a source" in machine.shell("journalctl -u banyan-relay")
        machine.shell("printf 'source redis://127.0.0.1\ntarget /var/lib/banyan/changes.json\n' "
                      ">>/etc/banyan/relay.conf; systemctl start banyan@6380 banyan-relay; "
                      "/usr/lib/banyan/new-instance relay copy; "
                      "printf 'source redis://127.0.0.1\ntarget redis://127.0.0.1:6380\n' "
                      ">>/etc/banyan/relay@copy.conf; systemctl start banyan-relay@copy")
        machine.answers(6380)
        machine.call(6379, "SET", "greeting", "hello")
        wait_until(lambda: machine.call(6380, "GET", "greeting") == b"hello", "the copy", 20)
        wait_until(lambda: machine.call(6380, "EXISTS", "banyan-relay:copy") == 1, "its position")
        wait_until(lambda: "greeting" in machine.shell("cat /var/lib/banyan/changes.json"),
                   "a line", 20)
        machine.shell("systemctl start banyan-dashboard banyan-dashboard@8081")
        for port in (8080, 8081):
            wait_until(lambda: '"role":"primary"' in machine.shell(
                f"curl -s http://127.0.0.1:{port}/api/deployment"), "the dashboard knows it", 20)
        machine.shell("systemctl start banyan-proxy")
        show = "systemctl show -P MainPID banyan-proxy"
        process = machine.shell(show)
        with machine.space.inside(), Client(6390) as client:
            client.call("CLIENT", "SETNAME", "loyal")
            machine.install()  # an upgrade
            wait_until(lambda: machine.shell(show) != process, "another process is the proxy", 20)
            assert client.call("CLIENT", "GETNAME") == b"loyal"
            assert client.call("GET", "greeting") == b"hello"
        units = "banyan-proxy banyan-relay banyan-relay@copy banyan-dashboard"
        assert machine.shell(f"systemctl is-active {units}").split() == ["active"] * 4
        assert "Nothing is wrong." in machine.shell("banyan doctor")
    finally:
        machine.close()


test_proxies_relays_and_dashboards_are_services.limit_s = 240


def test_the_backup_service_records_and_merges_its_log(nodes: Nodes):
    machine = running(nodes)
    place = "/var/lib/banyan/backups"

    def restorable_until() -> float:
        listed = machine.shell(f"banyan backup list {place} --json 2>/dev/null || true")
        ranges = json.loads(listed)["ranges"] if listed else []
        return ranges[-1]["to_ms"] / 1000 if ranges else 0

    def store(value: str) -> int:
        """Returns a restorable second at which the key had this value."""
        machine.call(6379, "SET", "greeting", value)
        second = int(time.time()) + 2
        wait_until(lambda: restorable_until() > second + 1, f"{value} is stored", 30, every_s=0.5)
        return second

    try:
        machine.install()
        machine.answers(6379)
        # Each new full backup makes the service merge the segments of the one before.
        machine.shell(f"printf 'source redis://127.0.0.1\nto {place}\n' >>/etc/banyan/backup.conf;"
                      "sed -i 's/^schedule .*/schedule \"* * * * *\"/' /etc/banyan/backup.conf;"
                      "systemctl start banyan-backup")
        wait_until(restorable_until, "the first backup", 30, every_s=0.5)
        seconds = {value: store(value) for value in ("one", "two", "three")}
        segments = set(machine.shell(f"ls {place}/log").split())
        assert len(segments) > 3, segments
        # A segment stays if it is the only one of its backup.
        wait_until(lambda: len(segments & set(machine.shell(f"ls {place}/log").split())) <= 2,
                   "the small segments are removed", 240, every_s=2)
        machine.shell("systemctl stop banyan-backup; systemctl start banyan@6380")
        assert machine.shell("systemctl show -P Result -P NRestarts banyan-backup").split() == \
            ["success", "0"]
        machine.answers(6380)
        machine.shell(f"banyan backup verify {place}")
        for value, second in seconds.items():
            machine.call(6380, "FLUSHALL")
            machine.shell(f"banyan restore {place} --until {second} --into redis://127.0.0.1:6380")
            assert machine.call(6380, "GET", "greeting") == value.encode()
    finally:
        machine.close()


test_the_backup_service_records_and_merges_its_log.limit_s = 400


def test_a_cluster_runs(nodes: Nodes):
    machine = running(nodes)
    ports = (7000, 7001, 7002)
    try:
        machine.install()
        for port in ports:
            file = f"/etc/banyan/banyan@{port}.conf"
            machine.shell(f"/usr/lib/banyan/new-instance banyan {port}; chown banyan: {file}; "
                          f"echo cluster-enabled yes >>{file}; systemctl start banyan@{port}")
            machine.answers(port)
        machine.shell("redis-cli --cluster create --cluster-yes "
                      + " ".join(f"127.0.0.1:{port}" for port in ports))
        wait_until(lambda: b"cluster_state:ok" in machine.call(7000, "CLUSTER", "INFO"), "state ok")
        assert machine.shell("redis-cli -c -p 7001 SET key value") == "OK\n"
        assert machine.shell("redis-cli -c -p 7002 GET key") == "value\n"
    finally:
        machine.close()


test_a_cluster_runs.limit_s = 120


def test_projects_get_the_client_library_and_nothing_else(nodes: Nodes):
    tools = "g++ make cmake git pkg-config"
    machine = running(nodes, tools, "libfmt-dev", "/packages/libbanyan-dev_*.deb")
    program = fenced("client.md", "First program")[0]
    installed, fetched = fenced("start/installation.md", "The client library")
    try:
        url = machine.root / "banyan.git"
        run(["git", "init", "-q", "--bare", "-b", "main", url], check=True)
        run(["git", "-C", ROOT, "push", "-q", url, "HEAD:refs/heads/main"], check=True)

        def use(folder: str, lines: str) -> None:
            (machine.root / folder).mkdir()
            (machine.root / folder / "main.cc").write_text(program)
            (machine.root / folder / "CMakeLists.txt").write_text(
                "cmake_minimum_required(VERSION 3.18)\nproject(mine LANGUAGES CXX)\n"
                "add_executable(my_program main.cc)\n" + lines)
            machine.shell(f"cd /{folder} && cmake -B build . && cmake --build build -j2")
            assert machine.shell(f"/{folder}/build/my_program") == "hello\n"

        machine.install()
        machine.answers(6379)
        machine.shell(f"apt-get install -yq --no-install-recommends {tools} "
                      "/packages/libbanyan-dev_*.deb")
        use("installed", installed)
        machine.shell("cd /installed && g++ main.cc $(pkg-config --cflags --libs banyan) -o found")
        assert machine.shell("/installed/found") == "hello\n"
        machine.shell("apt-get purge -yq libbanyan-dev")
        machine.shell("apt-get install -yq --no-install-recommends libfmt-dev libssl-dev")
        use("fetched", fetched.replace("https://...", "file:///banyan.git"))
        assert machine.shell("find /fetched/build -name '*.a' -printf '%f '") == "libbanyan.a "
    finally:
        machine.close()


test_projects_get_the_client_library_and_nothing_else.limit_s = 900


def test_lintian_finds_no_error(nodes: Nodes):
    system = Bare(nodes.folder / "workshop")
    shutil.copytree(PACKAGES, system.root / "packages")
    system.run("apt-get update -q && apt-get install -yq --no-install-recommends lintian")
    found = system.run("lintian --allow-root --fail-on none /packages/*.deb")
    print(found)
    assert not re.search("^E:", found, re.MULTILINE), found


test_lintian_finds_no_error.limit_s = 300


def test_the_steps_of_the_dockerfile_give_a_server(nodes: Nodes):
    system = Bare(nodes.folder / "container")
    text = (ROOT / "packaging/Dockerfile").read_text()
    steps = [line.split(" ", 1) for line in text.splitlines() if line and line[0] not in "# "]
    user, command = "root", ""
    for step, rest in steps:
        if step == "COPY":
            pattern, to = rest.split()
            for path in PACKAGES.glob(pattern):
                shutil.copy(path, system.root / to[1:])
        elif step == "RUN":
            system.run(rest)
        elif step == "USER":
            user = rest
        elif step == "ENTRYPOINT":
            command = " ".join(f"'{word}'" for word in re.findall(r'"([^"]*)"', rest))
        else:
            assert step in ("FROM", "VOLUME", "EXPOSE"), step
    told = system.run(f"setpriv --reuid={user} --regid={user} --clear-groups {command} --port 0 "
                      "--unixsocket /tmp/s & for try in $(seq 100); do "
                      "[ -S /tmp/s ] && break; sleep 0.1; done; kill $!; wait $!")
    assert "Ready to accept connections" in told, told


test_the_steps_of_the_dockerfile_give_a_server.limit_s = 120
