"""banyan-relay forwards JSON documents as lines and to servers."""
import json

from lib.json_examples import large_text, use_documents
from lib.nodes import Node, Nodes
from lib.relay import Relay, values_after
from lib.wait import wait_until
from relay.copies import rows_of, url, wait_equal, wait_passed
from relay.exact_test import verify

MIXED = ("JSON.MSET", "b:1", "$", "1", "a:1", "$", "[2]", "b:2", "$", "3", "a:2", "$", "{}")


def source_with_documents(nodes: Nodes) -> Node:
    source = nodes.banyan(repl_diskless_sync_delay=0)
    use_documents(source.client(), "a:old")
    source.call("JSON.SET", "a:large", "$", large_text(300))
    return source


def changes_of(nodes: Nodes, source: Node, *options: str) -> list[dict]:
    file = nodes.folder / "changes.json"
    with Relay(nodes, url(source), str(file), *options) as relay:
        wait_until(lambda: file.exists() and '"end"' in file.read_text(), relay.log, 20)
        use_documents(source.client(), "a:new")
        source.call(*MIXED)
        source.call("JSON.SET", "a:last", "$", "0")
        wait_until(lambda: "a:last" in file.read_text(), relay.log, 20)
        assert relay.stop() == 0
    return [json.loads(line) for line in file.read_text().splitlines()]


def test_lines_rebuild_the_documents(nodes: Nodes):
    source, copy = source_with_documents(nodes), nodes.banyan()
    for change in changes_of(nodes, source):
        if "key" in change:
            copy.call("JSON.SET", change["key"], "$", change["value"])
        if "expires_at" in change:
            copy.call("PEXPIREAT", change["key"], change["expires_at"])
        for part in change.get("transaction", [change] if "command" in change else []):
            copy.call(*part["command"])
    assert rows_of(copy) == rows_of(source)


def test_values_are_the_exact_texts_of_the_wanted_documents(nodes: Nodes):
    source = source_with_documents(nodes)
    values = values_after(changes_of(nodes, source, "--values", "--key", "a:*"))
    assert {held["type"] for held in values.values()} == {"ReJSON-RL"}
    assert {json.loads(key): held["value"] for (_, key), held in values.items()} == {
        key.decode(): source.call("JSON.GET", key).decode() for key in source.call("KEYS", "a:*")}


def test_a_copy_follows_and_can_be_verified(nodes: Nodes):
    source, target = source_with_documents(nodes), nodes.banyan()
    with Relay(nodes, url(source), url(target)) as relay:
        wait_passed(relay, source, target)
        use_documents(source.client(), "a:old", "a:new")
        source.call("JSON.DEL", "a:large", "$.rows[10:20]")
        wait_equal(relay, target, source)
        assert verify(url(source), target)[0] == 0
        target.call("JSON.SET", "a:large", "$.rows[200].id", 0)
        code, lines = verify(url(source), target)
        assert code == 1 and "a:large" in str(lines), lines


def test_a_filter_narrows_a_write_to_several_documents(nodes: Nodes):
    source, target = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    with Relay(nodes, url(source), url(target), "--key", "a:*") as relay:
        wait_passed(relay, source, target, "a:mark")
        source.call(*MIXED)
        source.call("JSON.MSET", "b:1", "$", 5, "a:2", "$.new", 6)
        wait_equal(relay, target, source, wanted=lambda _, key: key.startswith(b"a:"))
    assert "cmdstat_json.mset" in target.info("commandstats")
    assert "cmdstat_restore" not in target.info("commandstats")


def test_a_write_with_another_effect_on_another_product_is_corrected(nodes: Nodes):
    """A renamed command stands in for a JSON module whose rules differ from those of the target."""
    source = nodes.redis(repl_diskless_sync_delay=0, rename_command=["RPUSH", "JSON.SET"])
    target = nodes.banyan()
    with Relay(nodes, url(source), url(target)) as relay:
        wait_passed(relay, source, target)
        source.call("JSON.SET", "key", "$", 1)
        wait_equal(relay, target, source)


def test_a_target_without_json_is_named_as_the_cause(nodes: Nodes):
    source, target = nodes.banyan(repl_diskless_sync_delay=0), nodes.redis()
    with Relay(nodes, url(source), url(target)) as relay:
        wait_passed(relay, source, target)
        source.call("JSON.SET", "profile", "$", "{}")
        wait_until(lambda: "unknown command 'JSON.SET'" in relay.log(), relay.log, 20)
    target.call("FLUSHALL")
    with Relay(nodes, url(source), url(target)) as relay:
        wait_until(lambda: "profile" in relay.log() and "JSON" in relay.log(), relay.log, 20)
