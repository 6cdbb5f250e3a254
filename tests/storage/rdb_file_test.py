"""RDB files of others: nothing in them is left out without a word."""
from pathlib import Path

from lib.nodes import Node, Nodes

LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
END = b"\xff" + bytes(8)  # a file without a checksum


def text(value: bytes) -> bytes:
    return bytes([len(value)]) + value


def module(name: str) -> bytes:
    number = 0
    for letter in name:
        number = number << 6 | LETTERS.index(letter)
    return b"\x81" + (number << 10 | 1).to_bytes(8, "big")


def write_file(node: Node, items: bytes, magic: bytes = b"REDIS0010") -> None:
    (Path(node.folder) / "dump.rdb").write_bytes(
        magic + items + b"\xfe\x00\x00" + text(b"key") + text(b"value") + END)


def stopped(nodes: Nodes) -> Node:
    node = nodes.banyan()
    node.stop()
    return node


def test_a_file_with_what_cannot_be_loaded_stops_the_start_and_names_it(nodes: Nodes):
    node = stopped(nodes)
    unknown = {
        "auxiliary data of the module 'some_type'":
            b"\xf7" + module("some_type") + b"\x02\x02\x05" + text(b"its data") + b"\x00",
        "search indexes of the snapshot cannot be loaded":
            b"\xf7" + module("ft_index0") + b"\x02\x02\x05" + text(b"an index") + b"\x00",
        "unsupported module type 'latertype'":
            b"\x07" + text(b"series") + module("latertype") + b"\x02\x05\x00",
        "functions": b"\xf5" + text(b"#!lua name=lib"),
        "opcode 243 (data that a module keeps about a key)": b"\xf3\x00",
        "unknown value type or opcode 48": b"\x30\x00",
    }
    for said, item in unknown.items():
        write_file(node, item)
        assert any(said in line for line in node.start_in_vain()), said
    write_file(node, b"", magic=b"VALKEY012")
    assert any("VALKEY012" in line for line in node.start_in_vain())


def test_what_has_no_meaning_any_more_is_named_in_the_log(nodes: Nodes):
    node = stopped(nodes)
    fields = [text(b"lua") + text(b"return 1"), text(b"new") + text(b"x")]
    write_file(node, b"".join(b"\xfa" + field for field in fields))
    assert node.start().call("GET", "key") == b"value"
    for name in ("lua", "new"):
        assert node.log().count(f"unknown auxiliary field '{name}'") == 1


def test_a_stream_that_counts_its_entries_wrong_is_corrected(nodes: Nodes):
    node = stopped(nodes)
    pack = bytes.fromhex("0101 0001 0101 816602 0001 0201 0001 0001 817602 0401 ff")
    block = (len(pack) + 6).to_bytes(4, "little") + (10).to_bytes(2, "little") + pack
    first = (1).to_bytes(8, "big") + bytes(8)
    stream = b"\x01" + text(first) + text(block) + b"\x02" + b"\x02\x00" + b"\x00"
    write_file(node, b"\xfe\x00\x0f" + text(b"s") + stream, magic=b"REDIS0009")
    assert node.start().call("XLEN", "s") == 1
    assert node.call("XRANGE", "s", "-", "+") == [[b"1-0", [b"f", b"v"]]]
    assert "while loading the key s: the stream's stored length was 2" in node.log()


def test_the_version_of_a_file_follows_from_what_is_in_it(nodes: Nodes):
    node = nodes.banyan()
    path = Path(node.folder) / "dump.rdb"
    node.call("HSET", "h", "f", 1, "g", 2)
    node.call("SAVE")
    assert path.read_bytes()[:9] == b"REDIS0010"
    node.call("HEXPIRE", "h", 1000, "FIELDS", 1, "f")
    node.call("SAVE")
    assert path.read_bytes()[:9] == b"REDIS0012"
    assert node.call("DUMP", "h")[-10:-8] == b"\x0c\x00"
    node.call("HPERSIST", "h", "FIELDS", 1, "f")
    node.call("SAVE")
    assert path.read_bytes()[:9] == b"REDIS0010"
