"""Backups and restores of JSON documents."""
import os
import time

from backup.ledger import url
from backup.log_test import QUICK
from backup.target_test import backup_of, url_with
from lib import peers
from lib.backup import Destination, Recorder
from lib.cluster import make_cluster
from lib.json_examples import each_command, large_text, use_documents
from lib.nodes import Nodes
from lib.wait import wait_until
from relay.copies import rows_of
from relay.shards_test import PATIENT


def test_documents_are_restored_to_a_time(nodes: Nodes):
    source, destination = peers.start(nodes, "banyan"), Destination(nodes)
    source.call("JSON.SET", "large", "$", large_text(300))
    use_documents(source.client(), "old")
    recorder = Recorder(destination, url(source), *QUICK)
    recorder.wait_stored()
    use_documents(source.client(), "old", "new")
    source.call("JSON.MSET", "a", "$", 1, "b", "$", "[]")
    source.call("JSON.DEL", "large", "$.rows[10:20]")
    moment, wanted = recorder.wait_stored(), rows_of(source)
    then = ("--until", f"{moment:.3f}")
    wait_until(lambda: time.time() > moment + 0.01, "that time has passed")
    source.call("JSON.CLEAR", "large")
    assert recorder.stop() == 0
    assert rows_of(destination.restored(*then)) == wanted
    assert rows_of(destination.restored()) == rows_of(source)
    primaries, _ = make_cluster(nodes, 2, 0, **PATIENT)
    destination.succeed("restore", "--into", url(primaries[0]), *then)
    assert rows_of(*primaries) == wanted
    assert "Warning" not in destination.succeed("verify", "--replay")


def test_a_target_needs_json_but_not_restore(nodes: Nodes):
    source, destination = backup_of(nodes, ("SET", "plain", 1), *each_command("profile"))
    old, target = nodes.redis(), nodes.banyan()
    assert "it has no JSON.SET" in destination.fail("restore", "--into", url(old))
    assert old.call("DBSIZE") == 0
    assert '"profile"' in destination.fail("restore", "--into", url(old), "--best-effort")
    assert old.call("KEYS", "*") == [b"plain"]
    destination.succeed("restore", "--into", url_with(target, "app", "+@all", "-@dangerous", "~*"))
    assert rows_of(target) == rows_of(source)


def test_a_document_that_is_too_large_is_refused_before_any_write(nodes: Nodes):
    source, destination = backup_of(
        nodes, ("SET", "plain", 1), ("JSON.SET", "large", "$", f'["{os.urandom(800_000).hex()}"]'))
    target = nodes.banyan(proto_max_bulk_len="1mb")
    for place in (url(target), url_with(target, "app", "+@all", "-restore", "~*")):
        for dry in (["--dry-run"], []):
            said = destination.fail("restore", "--into", place, *dry)
            assert '"large"' in said and "raise proto-max-bulk-len" in said, said
    assert target.call("DBSIZE") == 0
    assert '"large"' in destination.fail("restore", "--into", url(target), "--best-effort")
    assert target.call("KEYS", "*") == [b"plain"]
    target.call("CONFIG", "SET", "proto-max-bulk-len", "2mb")
    destination.succeed("restore", "--into", url(target), "--replace")
    assert rows_of(target) == rows_of(source)
