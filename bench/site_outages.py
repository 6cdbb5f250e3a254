"""The outages of active sites after which `sites.py growth` measures the merge."""
from typing import NamedTuple


class Outage(NamedTuple):
    """Commands with {n} are sent for each number up to the size, and {all} is the list of them."""
    shared: str
    expiry: str = ""  # gives the shared data the deadline {at}, which passes during the cut
    renewal: str = ""  # in ams, before that deadline
    ams: str = ""  # these two follow in turns, for each number
    fra: str = ""


def written_when_expired(fill: str, write: str) -> Outage:
    return Outage(fill, "PEXPIREAT k {at}", "EXPIRE k 86400", fra=write + "; PEXPIRE k 1")


def replaced_and_edited(first: str, replacement: str, edit: str) -> Outage:
    return Outage(first + "; EXPIRE k 86400", ams=replacement, fra=edit + "; EXPIRE k 86400")


GROWING = {
    "renewed-keys": Outage("SET k{n} value", "PEXPIREAT k{n} {at}", "EXPIRE k{n} 86400"),
    "fields-at-once": Outage("HSET k {n} value", "HPEXPIREAT k {at} FIELDS {size} {all}",
                             "HEXPIRE k 86400 FIELDS {size} {all}"),
    "each-field": Outage("HSET k {n} value", "HPEXPIREAT k {at} FIELDS 1 {n}",
                         "HEXPIRE k 86400 FIELDS 1 {n}"),
    "expired-hash": written_when_expired("HSET k {n} value", "HSET k new{n} value"),
    "expired-list": written_when_expired("RPUSH k {n}", "RPUSH k new{n}"),
    "expired-stream": written_when_expired("XADD k * f {n}", "XADD k * new {n}"),
    **{f"{name}-{edit.split()[0].lower()}": replaced_and_edited(first, replacement, edit)
       for first, edit in (("SET k 0", "APPEND k x"), ("SET k 0", "SETBIT k {n} 1"),
                           ("PFADD k 0", "PFADD k {n}"),
                           ("JSON.SET k $ []", "JSON.ARRAPPEND k $ {n}"))
       for name, replacement in (
           ("set", "JSON.SET k $ [{n}]" if "JSON" in first else "SET k {n} EX 86400"),
           ("del", first + "; DEL k"))},
    "rename": Outage("RPUSH k 0", ams="RPUSH a {n}; RENAME a k", fra="RPUSH b {n}; RENAME b k"),
    "rename-rpush": Outage("RPUSH k 0", ams="RPUSH a {n}; RENAME a k", fra="RPUSH k {n}"),
    "destroy": Outage(
        "XADD k * f 0", ams="XGROUP CREATE k g 0; XGROUP DESTROY k g",
        fra="XGROUP CREATE k g 0; XADD k * f {n}; XREADGROUP GROUP g c STREAMS k >")}
