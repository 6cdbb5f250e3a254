"""The connections between voters."""
import socket

from lib.nodes import Node, Nodes, server_path
from lib.ports import free_port
from lib.wait import wait_until


def test_a_voter_with_a_password_keeps_a_connection_whose_first_reply_is_late(nodes: Nodes):
    def carries_two_questions() -> bool:
        with slow_voter.accept()[0] as link:
            link.settimeout(10)
            received = b""
            while received.count(b"QUORUM") < 2 and (more := link.recv(4096)):
                received += more
        return received.count(b"QUORUM") >= 2

    own, other = free_port(), free_port()
    with socket.create_server(("127.0.0.1", other)) as slow_voter:
        slow_voter.settimeout(10)
        voter = Node(server_path(), nodes.folder / "voter", {
            "repl-ack-mode": "quorum", "masterauth": "secret",
            "repl-voters": [f"127.0.0.1:{own}", f"127.0.0.1:{other}"]}, own)
        nodes.nodes.append(voter)
        voter.launch()
        wait_until(carries_two_questions, "a question is repeated on the same connection")
