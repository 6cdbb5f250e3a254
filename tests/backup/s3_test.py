"""Backups in S3: credentials, large objects, and kills of everything that takes part."""
import itertools
import os
import random
import threading
import time
from contextlib import closing
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import parse_qs

from backup.backup_test import new_key
from backup.ledger import Ledger, url
from backup.shards_test import move_slowly
from lib import peers
from lib.backup import Recorder, backup_program
from lib.cluster import ClusterClient, make_cluster, wait_agreed, wait_ok
from lib.digest import first_difference
from lib.distance import Distance
from lib.nodes import Nodes
from lib.seaweedfs import BUCKET, S3Server, secret_of
from lib.wait import wait_until
from relay.shards_test import TAGS, move_whole

IS_SOAK = bool(os.environ.get("BANYAN_SOAK"))


class TokenService(BaseHTTPRequestHandler):
    """Gives the reader's credentials for one token, but only to every third request."""
    requests = itertools.count(1)

    def do_POST(self):
        asked = parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())
        is_right = asked["WebIdentityToken"] == ["a+token"] and asked["RoleArn"] == ["arn:role/x"]
        is_right &= next(self.requests) % 3 == 0
        self.send_response(200 if is_right else 400)
        self.end_headers()
        self.wfile.write((f"<AccessKeyId>reader</AccessKeyId><SecretAccessKey>{secret_of('reader')}"
                          "</SecretAccessKey>" if is_right else
                          "<Code>InvalidIdentityToken</Code>").encode())

    def log_message(self, *_):
        pass


def check_credentials(nodes: Nodes, s3: S3Server, place: str) -> None:
    def listed(**variables: str) -> str:
        done = backup_program("list", place, environment={"AWS_ENDPOINT_URL": s3.endpoint,
                                                          **variables})
        return done.stdout + done.stderr
    assert "no credentials" in listed()
    for secret, expected in ((secret_of("reader"), "Backups:"), ("x", "SignatureDoesNotMatch")):
        assert expected in listed(AWS_ACCESS_KEY_ID="reader", AWS_SECRET_ACCESS_KEY=secret)
    with HTTPServer(("127.0.0.1", 0), TokenService) as service:
        threading.Thread(target=service.serve_forever, daemon=True).start()
        endpoint = f"http://127.0.0.1:{service.server_port}"
        for token, expected in (("a+token\n", "Backups:"), ("old", "InvalidIdentityToken")):
            (nodes.folder / "token").write_text(token)
            assert expected in listed(AWS_WEB_IDENTITY_TOKEN_FILE=str(nodes.folder / "token"),
                                      AWS_ROLE_ARN="arn:role/x", AWS_ENDPOINT_URL_STS=endpoint)
        service.shutdown()


@peers.needs("seaweedfs")
def test_a_large_backup_goes_to_s3_and_comes_back(nodes: Nodes):
    s3, source = S3Server(nodes), peers.start(nodes, "banyan")
    for number in range(20):
        source.call("SET", f"large{number}", os.urandom(1_000_000))
    key, prefix = ("--key-file", new_key(nodes)), "a shop/&+é"
    destination = s3.destination(*key, prefix=prefix)
    reader = s3.destination(*key, prefix=prefix, user="reader")
    assert "AccessDenied" in reader.fail("create", url(source))
    assert not destination.states()
    for _ in range(2):
        destination.succeed("create", url(source), "--keep", "0s")
    assert reader.states() == ["verified"]
    reader.succeed("verify")
    assert not first_difference(source.client(), reader.restored().client())
    check_credentials(nodes, s3, destination.place)

    other = s3.destination()
    other.succeed("create", url(source))
    base = other.listing()["backups"][0]["bases"][0]["object"]
    assert s3.curl("DELETE", f"/shop/{base}")[0] == 204
    assert f"{base} is missing" in other.fail("verify")
    assert f"{base} is missing" in other.fail("restore", "--dir", nodes.folder / "new")
    other.place = other.place.replace(BUCKET, "misspelt")
    assert "NoSuchBucket" in other.fail("list")


test_a_large_backup_goes_to_s3_and_comes_back.limit_s = 240


@peers.needs("seaweedfs")
def test_restores_are_exact_through_kills_a_failover_and_a_reshard(nodes: Nodes):
    s3, chance = S3Server(nodes), random.Random()
    primaries, replicas = make_cluster(nodes, 3, 3, appendonly="yes", appendfsync="always",
                                       cluster_node_timeout=3000)
    servers, destination = primaries + replicas, s3.destination()
    with Ledger(ClusterClient(*servers), TAGS, lists=5) as ledger:
        recorder = Recorder(destination, f"redis+cluster://{','.join(s.address for s in servers)}")
        recorder.wait_stored()
        move_slowly(primaries[0], primaries[1], "b", ledger)
        move_whole(primaries[0], primaries[2], "f")
        wait_agreed(servers)
        replicas[1].call("CLUSTER", "FAILOVER")
        wait_until(lambda: replicas[1].info()["role"] == "master", "the replica leads", 60)
        for number in range(50 if IS_SOAK else 3):
            ledger.wait(chance.randrange(1, 500))
            victim = (recorder, chance.choice(servers), s3)[number % 3]
            victim.kill()
            victim.launch() if victim is recorder else victim.start(within_s=120)
            if number % 3 == 2:
                wait_ok(servers, 60)
                recorder.wait_stored(120)
        wait_ok(servers, 60)
        recorder.wait_stored(120)
        wait_until(lambda: ledger.excuse_what_is_not_in(ClusterClient(*servers)), "all serve", 60)
        ledger.wait(chance.randrange(1, 1000))
        ended = time.time()
        for process in (recorder, *servers):
            process.kill()
    destination.succeed("verify")
    ranges = destination.ranges()
    lacks_s = ended - (ranges[-1][1] - 1)
    ledger.check(destination.restored(), ended, may_lack_s=lacks_s)
    assert lacks_s < 5 or not IS_SOAK, "only a machine without other work keeps this promise"
    print(f"{ledger.check_times(destination, 3)} restores; the source lost {len(ledger.lost)} of "
          f"{len(ledger.acknowledged)} writes; the last {lacks_s:.1f} s are missing; "
          f"{sum(end - begin for begin, end in ranges):.0f} of {ended - ranges[0][0]:.0f} s in "
          f"{len(ranges)} ranges")


test_restores_are_exact_through_kills_a_failover_and_a_reshard.limit_s = 1500 if IS_SOAK else 400


@peers.needs("seaweedfs")
def test_a_single_backup_of_many_shards_goes_to_a_distant_bucket(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 7, 0, threads=1)
    with closing(ClusterClient(*primaries)) as client:
        for number in range(100):
            client.call("SET", f"key{number}", number)
    s3 = S3Server(nodes)
    near, far = s3.destination(), s3.destination()
    with closing(Distance(s3.port, 0.02)) as link:
        far.options[far.options.index(s3.endpoint)] = f"http://{link.address}"
        for _ in range(2):
            far.succeed("create", url(primaries[0]), "--keep", "0s")
    assert near.states() == ["verified"]
    assert near.restored().call("DBSIZE") == 100


test_a_single_backup_of_many_shards_goes_to_a_distant_bucket.limit_s = 120
