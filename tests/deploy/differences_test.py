"""What banyan deploy says about programs that are not as described, and what it keeps."""
import os
import signal
import subprocess
from itertools import pairwise
from pathlib import Path

from deploy.deploy_test import HOSTS, Shop
from devkit.described import started_in
from lib.nodes import ROOT, Nodes
from lib.tls import Certificates
from lib.wait import wait_until


def units_of(shop: Shop, kind):
    return [unit for unit in started_in(shop.folder) if unit.kind == kind and unit.pid()]


def test_rights_that_were_changed_by_hand_are_restored(nodes: Nodes):
    users = {"app": "~app:* +@read -get (%W~log:* +set)"}
    with Shop(nodes, copies=2, users=users, settings={"acl-pubsub-default": "allchannels"}) as shop:
        shop.roll_out()
        assert shop.apply().startswith("Nothing differs")
        server, sentinel = shop.primary(), units_of(shop, "banyan-sentinel")[0]
        for unit, rule in ((server, "+get"), (server, "~*"), (server, "off"), (server, "(+del ~*)"),
                           (sentinel, "+sentinel|failover"), (sentinel, "+@all")):
            before = shop.call(unit, "ACL", "LIST")
            shop.call(unit, "ACL", "SETUSER", "app", rule)
            assert "rules of the user app" in shop.apply(), rule
            assert shop.call(unit, "ACL", "LIST") == before


def test_proxies_and_backups_are_compared_with_their_files(nodes: Nodes):
    backup = {"to": str(nodes.folder / "backups")}
    with Shop(nodes, copies=2, proxies=2, backup=backup) as shop:
        said = shop.roll_out()
        assert said.count("or to the proxy") == 2 and "sentinel_kwargs" in said
        assert shop.apply().startswith("Nothing differs")
        said = shop.roll_out(backup=backup | {"keep": "2d"})
        assert f"At a restart: Give banyan-backup@shop on {HOSTS[0]}" in said
        assert "This needs render" in said and "Give banyan-proxy" not in said
        units_of(shop, "banyan-backup")[0].stop(signal.SIGKILL)
        units_of(shop, "banyan-proxy")[1].stop(signal.SIGKILL)
        for more in (["--dry-run"], []):
            said = shop.run("apply", "--timeout", "1", *more)
            assert "Nothing differs" not in said and f"proxy at {HOSTS[1]}" not in said
            assert f"Warning: The proxy {HOSTS[1]}:{shop.port + 6} does not answer" in said
            assert f"Warning: banyan-backup@shop on {HOSTS[0]} does not record" in said
        shop.roll_out()
        assert shop.apply().startswith("Nothing differs")


def test_new_certificates_reach_every_program(nodes: Nodes):
    certificates = Certificates(nodes.folder / "tls")
    files = dict(zip(("cert", "key", "ca"), certificates.settings().values()))
    with Shop(nodes, copies=2, proxies=1, tls=files) as shop:
        shop.tls = certificates
        shop.roll_out()
        renewed = str(nodes.folder / "renewed.crt")
        shop.edit(tls=files | {"cert": renewed})
        assert "refuses CONFIG SET" in shop.run("apply", "--timeout", "1", code=1)
        os.link(files["cert"], renewed)
        said = shop.roll_out()
        assert f'At a restart: Set tls-cert-file to "{renewed}" on the Sentinels.' in said
        assert "At a restart: Give banyan-proxy" in said
        for unit in shop.servers():
            assert shop.call(unit, "CONFIG", "GET", "tls-cert-file")[1].decode() == renewed
        assert "This needs" not in shop.restart()
        assert shop.apply().startswith("Nothing differs")


def test_a_restart_keeps_settings_that_were_made_by_hand(nodes: Nodes):
    with Shop(nodes, copies=2, settings={"timeout": 900, "threads": 2}) as shop:
        shop.roll_out()
        for unit in shop.servers():
            shop.call(unit, "CONFIG", "SET", "slowlog-max-len", 7)
        shop.edit(settings={"threads": 1}).install()
        shop.restart()
        for unit in shop.servers():
            assert shop.call(unit, "CONFIG", "GET", "slowlog-max-len", "timeout", "threads")[1::2] \
                == [b"7", b"0", b"1"]


def test_the_internal_password_stays_while_a_member_logs_in_with_it(nodes: Nodes):
    with Shop(nodes, copies=2) as shop:
        shop.roll_out()
        file, old = shop.folder / "passwords/banyan", shop.password("banyan")
        file.write_text(f"{old}\nnext\n")
        shop.apply()
        file.write_text("next\n")
        assert "log in with the first password" in shop.roll_out()
        shop.connect(HOSTS[0], shop.port, "banyan", old).close()
        shop.restart()
        assert (said := shop.apply()).startswith("Nothing differs"), said
        assert len(shop.call(shop.primary(), "ACL", "GETUSER", "banyan")[3]) == 2  # with the mark


def test_a_sentinel_is_restarted_only_when_the_previous_one_gives_leases(nodes: Nodes):
    with Shop(nodes, copies=2) as shop:
        shop.roll_out()
        shop.restart()
        # The 22nd field is the start of the process, in ticks of the clock.
        starts = sorted(int(Path(f"/proc/{unit.pid()}/stat").read_text().split(") ")[1].split()[19])
                        for unit in units_of(shop, "banyan-sentinel"))
        lease = os.sysconf("SC_CLK_TCK")
        assert [later - earlier > lease for earlier, later in pairwise(starts)] == [True, True]


def test_a_restart_repairs_a_replica_that_cannot_log_in(nodes: Nodes):
    with Shop(nodes, mode="cluster", copies=2) as shop:
        shop.roll_out()
        replica = next(unit for unit in shop.servers() if shop.call(unit, "ROLE")[0] == b"slave")
        password = replica.machine / "etc/shop.password"
        password.write_text("wrong\n")
        replica.stop()
        replica.start(shop.programs)
        wait_until(lambda: shop.call(replica, "PING"), "the replica runs", 30)
        assert "Nothing differs" not in shop.run("apply", "--dry-run")
        shop.install()
        shop.restart()
        assert shop.call(replica, "CONFIG", "GET", "masterauth")[1].decode() == \
            shop.password("banyan")


def test_other_passwords_are_neither_rendered_nor_installed(nodes: Nodes):
    shop = Shop(nodes)
    shop.run("render", "--out", str(shop.folder))
    (shop.folder / "passwords").rename(nodes.folder / "first")
    assert "Bring the folder back" in shop.run("render", "--out", str(shop.folder), code=1)
    assert not (shop.folder / "passwords").exists()
    shop.run("render", "--out", str(nodes.folder / "other"))
    # The script runs on a folder in place of /etc/banyan, and is ended before it installs anything.
    etc = shop.folder / HOSTS[0] / "files"
    script = (ROOT / "packaging/install-deployment").read_text().replace("/etc/banyan", str(etc))
    checks = script[:script.index("for file in files/*; do")]
    for folder, code in ((shop.folder, 0), (nodes.folder / "other", 1)):
        done = subprocess.run(["sh", "-c", checks, "install", "shop", folder / HOSTS[0]],
                              text=True, capture_output=True)
        assert (done.returncode, "does not accept the password" in done.stderr) == (code, code == 1)


for test in (test_rights_that_were_changed_by_hand_are_restored,
             test_proxies_and_backups_are_compared_with_their_files,
             test_new_certificates_reach_every_program,
             test_a_restart_keeps_settings_that_were_made_by_hand,
             test_the_internal_password_stays_while_a_member_logs_in_with_it,
             test_a_restart_repairs_a_replica_that_cannot_log_in):
    test.limit_s = 180
