"""Compares the tables of commands, INFO fields and directives with those of Redis 8.8 and
Valkey 9.1. Each difference must be named in the manual."""
import re
from pathlib import Path

from lib import peers
from lib.generate import text_of
from lib.nodes import Node, Nodes

DOCS = Path(__file__).resolve().parents[2] / "docs"
PEERS = ("redis", "valkey")
# The lines of these sections depend on what the server has done.
VARIABLE_FIELDS = ("cmdstat_", "errorstat_", "latency_percentiles_", "module", "listener",
                   "io_thread_", "engine_")


def commands_of(node: Node) -> dict[str, dict[str, object]]:
    table, rows = {}, node.call("COMMAND")
    for row in rows:
        rows += row[9]
        if not row[9]:
            table[text_of(row[0])] = {"arity": row[1], "flags": set(map(text_of, row[2])),
                                      "categories": set(map(text_of, row[6]))}
    return table


@peers.needs(*PEERS)
def test_each_command_has_the_arity_flags_and_categories_of_a_peer(nodes: Nodes):
    ours, *theirs = (commands_of(peers.start(nodes, name)) for name in ("banyan", *PEERS))
    page = (DOCS / "reference/differences.md").read_text()
    told = {(name.lower().replace(" ", "|"), aspect) for aspect, names in
            re.findall(r"^\| The (arity|flags|categories) of (.*?) \|", page, re.MULTILINE)
            for name in re.split(", | and ", names)}
    differing = {(name, aspect) for name, facts in ours.items() for aspect in facts
                 if (others := [table[name][aspect] for table in theirs if name in table])
                 and facts[aspect] not in others}
    assert sorted(differing) == sorted(told)


@peers.with_each()
def check_info_has_each_field_or_the_manual_names_it(nodes: Nodes, peer: str):
    def fields_of(name: str) -> set[str]:
        primary, replica = peers.start(nodes, name), peers.start(nodes, name)
        replica.follow(primary)
        return {field for node in (primary, replica) for field in node.info("everything")
                if not field.startswith(VARIABLE_FIELDS)}
    absent = (DOCS / "info.md").read_text().partition("## Absent fields")[2]
    patterns = [name.replace("*", ".*") for name in re.findall("`([a-z_0-9*]+)`", absent)]
    lacking = fields_of(peer) - fields_of("banyan")
    assert sorted(name for name in lacking
                  if not any(re.fullmatch(each, name) for each in patterns)) == []


@peers.with_each()
def check_each_directive_is_known(nodes: Nodes, peer: str):
    """CONFIG GET returns a hidden directive only for its exact name, so each text in the program is
    tried. The linker may have merged a name with the end of a longer one."""
    words = set(re.findall(rb"[a-z][a-z0-9-]{3,70}(?=\0)", peers.server(peer).read_bytes()))
    words |= {word[at.end():] for word in words for at in re.finditer(b"-", word)}
    theirs, ours = peers.start(nodes, peer), nodes.banyan().client()
    replies = theirs.client().pipeline([("CONFIG", "GET", word) for word in sorted(words) if word])
    names = {reply[0] for reply in replies if reply}
    assert len(names) > len(theirs.call("CONFIG", "GET", "*")) // 2
    assert sorted(name for name in names
                  if b"." not in name and not ours.call("CONFIG", "GET", name)) == []
