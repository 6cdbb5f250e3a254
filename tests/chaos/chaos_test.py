"""A few short seeds of ./dev chaos, and the proof that its checks notice a broken product."""
import subprocess
import sys

from chaos import known, sandbox
from chaos.draw import Draw, allowed_rows
from chaos.plan import Event, Plan
from chaos.programs import Programs
from lib.nodes import ROOT, Nodes, Skip, server_path

PLAIN = ("one-site banyan-only 1-thread no-memory-limit default-backlog plain-text no-passwords "
         "addresses own-group-names no-relay no-backups short-timeouts direct commands "
         "lists").split()


def carry_out(nodes: Nodes, plan: Plan, folder=None):
    """Returns the findings. The timeline is printed, and shows if the test fails."""
    if obstacle := sandbox.obstacle():
        raise Skip(obstacle)
    if folder:
        result = sandbox.run_once(plan, Programs(folder), nodes.folder / "trial")
    else:
        result = sandbox.run(plan, Programs(server_path().parent), nodes.folder / "trial",
                             known.read(known.FILE))
    print((nodes.folder / "trial/timeline.txt").read_text()[-12000:])
    assert not result.error, result.error
    assert result.writes > 50 or result.findings
    return result.findings


def holds(nodes: Nodes, seed: int, only: str, *programs: str):
    """`programs` tell ./dev test --changed what the deployment has besides servers."""
    assert all(server_path().with_name(name).exists() for name in programs)
    only += "" if "backups" in only.split() else " no-backups"
    allowed = allowed_rows(f"{only} banyan-only short-timeouts no-memory-limit plain-text".split())
    plan = Draw(seed, allowed, rounds=2).plan()
    failures = known.read(known.FILE)
    new = [each for each in carry_out(nodes, plan) if not known.name_of(failures, plan, each)]
    assert not new, new


def test_a_group_with_leases_keeps_its_promises(nodes: Nodes):
    holds(nodes, 1, "leases one-site aof-always library relay-to-server lists hashes sets kill "
                    "freeze as-it-was a-primary a-relay", "banyan-relay", "banyan-client-driver")


def test_a_cluster_keeps_its_promises(nodes: Nodes):
    holds(nodes, 1, "cluster one-site aof-always direct no-relay power-loss move-slots as-it-was "
                    "a-primary")


def test_the_backups_of_a_cluster_keep_their_promises(nodes: Nodes):
    holds(nodes, 1, "cluster one-site aof-always direct no-relay backups kill as-it-was a-primary "
                    "the-backup restore", "banyan-backup")


def test_a_client_with_a_cache_keeps_its_state_through_the_proxy(nodes: Nodes):
    holds(nodes, 1, "sentinel one-site aof-always proxy no-relay acl-users commands client-cache "
                    "drain-proxy kill as-it-was a-primary", "banyan-proxy")


def test_replicas_without_sentinels_follow_a_primary_that_has_moved(nodes: Nodes):
    holds(nodes, 1, "sharded-without-sentinels aof-always no-relay host-names power-loss a-primary "
                    "at-new-address", "banyan-proxy", "banyan-dashboard")


def test_sharded_groups_keep_their_promises(nodes: Nodes):
    holds(nodes, 1, "sharded aof-always no-relay lists counters streams failover move-slots "
                    "proxy proxy-with-replica-reads", "banyan-proxy", "banyan-dashboard")


def test_three_sites_keep_their_promises(nodes: Nodes):
    holds(nodes, 1, "servers three-sites aof-everysec default-backlog no-passwords "
                    "no-relay direct stock-clients commands conflicting-writes counters lists kill "
                    "cut as-it-was")


def test_a_machine_of_which_the_dashboard_says_so_may_fail(nodes: Nodes):
    holds(nodes, 1, "sentinel one-site aof-always direct no-relay acl-users try-verdict",
          "banyan-dashboard")
    assert "KILL" in (nodes.folder / "trial/timeline.txt").read_text()


def broken_programs(nodes: Nodes, settings: str, of_sentinels: str = ""):
    """Ours, but every data server is started with these settings, and each Sentinel has one more
    line in its file."""
    folder = nodes.folder / "bin"
    folder.mkdir()
    for program in set(server_path().parent.iterdir()) - {server_path()}:
        (folder / program.name).symlink_to(program)
    script = folder / "banyan-server"
    script.write_text(f'#!/bin/sh\n[ "$2" = --sentinel ] || set -- "$@" {settings}\n'
                      f'[ "$2" != --sentinel ] || echo "{of_sentinels}" >>"$1"\n'
                      f'exec {server_path()} "$@"\n')
    script.chmod(0o755)
    return folder


def test_voters_that_do_not_wait_for_their_disks_are_found_out(nodes: Nodes):
    plan = Plan(("quorum", "aof-always", *PLAIN),
                ((Event(("power-loss", "all-nodes", "as-it-was")),),))
    findings = carry_out(nodes, plan, broken_programs(nodes, "--appendfsync no"))
    assert "safety/lost" in [each.kind for each in findings], findings


def test_a_group_that_never_fails_over_is_found_out(nodes: Nodes):
    plan = Plan(("sentinel", "aof-always", *PLAIN),
                ((Event(("kill", "a-primary", "as-it-was"), is_lasting=True),),))
    findings = carry_out(nodes, plan, broken_programs(nodes, "--replica-priority 0"))
    assert "recovery/no-failover" in [each.kind for each in findings], findings


def test_a_verdict_that_does_not_hold_is_found_out(nodes: Nodes):
    """The Sentinels do not report their wrong name for SLAVEOF. With this seed, the mistake is
    harmless and the primary is killed."""
    plan = Plan(("sentinel", "aof-always", *PLAIN), ((Event(("try-verdict",), seed=15),),))
    findings = carry_out(nodes, plan, broken_programs(
        nodes, "", "sentinel rename-command ams-group1 SLAVEOF hidden"))
    assert "honesty/verdict" in [each.kind for each in findings], findings


def test_a_failure_leaves_what_is_needed_to_repeat_it(nodes: Nodes):
    if obstacle := sandbox.obstacle():
        raise Skip(obstacle)
    folder = broken_programs(nodes, "--no-such-setting 1")
    done = subprocess.run([sys.executable, ROOT / "tests/chaos/main.py", "--bin", folder, "--seed",
                           "7", "--trials", "1", "--only", ",".join(PLAIN), "--record",
                           nodes.folder], capture_output=True, text=True)
    assert done.returncode == 1 and "recovery/start" in done.stdout, done
    kept = nodes.folder / "7/1"
    allowed = allowed_rows(PLAIN) - Programs(folder).lacking().keys()
    assert Plan.load(kept / "plan.json") == Draw(7, allowed).plan()
    assert "FOUND recovery/start" in (kept / "timeline.txt").read_text()
    assert list((kept / "logs").iterdir())


for test in [value for name, value in list(globals().items()) if name.startswith("test_")]:
    test.limit_s = 400
