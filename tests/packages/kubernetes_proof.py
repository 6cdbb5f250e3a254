"""The operator on a real Kubernetes, with the image and the files of ./dev package --prove."""
import base64
import contextlib
import datetime
import re
import signal
import subprocess
import threading
import time
import urllib.request
from pathlib import Path

from devkit.kubernetes import NODE, Kubernetes
from devkit.kubernetes_use import CORE, NEXT_IMAGE, Banyan, install_operator, load_images, timed
from lib import peers
from lib.machine import PACKAGES, fenced
from lib.nodes import ROOT, Nodes, server_path
from lib.resp import Client, ReplyError, info
from lib.search import SearchingWriter, fill_with_texts, is_rewritten
from lib.tls import Certificates


def proof(limit_s):
    def mark(test):
        test.limit_s = limit_s
        return peers.needs("kubernetes")(test)
    return mark


@contextlib.contextmanager
def started(nodes: Nodes):
    with Kubernetes(nodes.folder / "kubernetes") as kubernetes:
        try:
            yield kubernetes
        except BaseException:
            print(kubernetes.kubectl("get banyans,pods --all-namespaces --output wide"))
            print(kubernetes.kubectl("get events --field-selector type=Warning")[-3000:])
            for log in sorted(kubernetes.folder.glob("var-log/pods/*/*/*.log")):
                print(f"--- {log.parents[1].name}\n{log.read_text(errors='replace')[-1500:]}")
            raise


def secret(name, **texts):
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name},
            "data": {key: base64.b64encode(text.encode()).decode() for key, text in texts.items()}}


def roles(banyan: Banyan, password=None):
    """INFO of each server that answers, by the name of its pod."""
    password = password or banyan.password("internal")
    found = {}
    for name, pod in banyan.pods("server").items():
        with contextlib.suppress(OSError, ReplyError, KeyError), banyan.connect(
                pod["status"]["podIP"], "banyan", password, timeout_s=0.3) as client:
            found[name] = info(client, "default")
    return found


def primaries(banyan: Banyan):
    return [name for name, fields in roles(banyan).items() if fields["role"] == "master"]


def accepts(banyan: Banyan, password):
    """How many servers accept this password of the default user."""
    count = 0
    for pod in banyan.pods("server").values():
        with contextlib.suppress(ReplyError), banyan.connect(pod["status"]["podIP"], password):
            count += 1
    return count


def rotate_password(banyan: Banyan, writer):
    old, servers = banyan.password(), len(banyan.pods("server"))
    banyan.kubernetes.kubectl(f"patch secret {banyan.name}-passwords --patch",
                              '{"stringData": {"password": "second"}}')
    banyan.wait(lambda: accepts(banyan, "second") == servers, "the new password is accepted")
    assert accepts(banyan, old) == servers, "the old password holds during its grace time"
    banyan.known_password = "second"
    writer.reconnect()
    banyan.change(passwords={"grace": "1s"})
    banyan.wait(lambda: accepts(banyan, old) == 0, "the old password is refused")
    banyan.wait_ready()


def update(banyan: Banyan):
    banyan.change(image=NEXT_IMAGE).wait_ready()
    assert {pod["spec"]["containers"][0]["image"] for pod in banyan.pods().values()
            if "deletionTimestamp" not in pod["metadata"]} == {NEXT_IMAGE}


def resize(banyan: Banyan, servers, **spec):
    banyan.change(**spec).wait_ready()
    banyan.wait(lambda: len(banyan.pods("server")) == servers, f"it has {servers} servers")


def lose_volume(banyan: Banyan, pod):
    before = banyan.pods()[pod]
    banyan.kubernetes.kubectl(f"delete --wait=false pvc/data-{pod} pod/{pod}")
    banyan.wait_replaced({pod: before})
    banyan.wait(lambda: roles(banyan)[pod].get("master_link_status") == "up" or
                roles(banyan)[pod]["connected_slaves"] != "0", "the new server has joined")
    banyan.wait_ready()


def check_unnoticed(writer, operations):
    """Runs all operations before it fails, so that the report is complete."""
    faults = []
    for what, work in operations.items():
        took = timed(what, work)
        errors, reconnections, longest_s = writer.take_report()
        print(f"{took}, {len(errors)} errors, {reconnections} reconnections, "
              f"longest request {longest_s:.2f} s")
        if errors or longest_s > 1:
            faults.append((what, errors[:5], longest_s))
    assert writer.lost() == [] and len(writer.acknowledged) > 1000
    assert faults == []


def operator_metrics(kubernetes: Kubernetes):
    path = "/api/v1/pods?labelSelector=app.kubernetes.io/name=banyan-operator"
    pod, = kubernetes.get(path)["items"]
    with kubernetes.inside():
        page = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
            f"http://{pod['status']['podIP']}:9121/metrics", timeout=20).read().decode()
    return {name.removeprefix("banyan_operator_"): float(value)
            for name, value in re.findall(r"^(\S+) (\S+)$", page, re.M)}


def check_rest(banyan: Banyan):
    """There comes a time in which five passes go by with no request but those for the Lease."""
    def is_quiet():
        first = operator_metrics(banyan.kubernetes)

        def grown(name):
            return operator_metrics(banyan.kubernetes)[name] - first[name]
        banyan.wait(lambda: grown("passes_total") >= 5, "five passes", 60)
        return grown("api_requests_total") <= 3
    banyan.wait(is_quiet, "nothing is requested", 90)


@proof(limit_s=900)
def test_the_balancer_grows_a_cluster_to_four_shards_and_back(nodes: Nodes):
    def has_servers(count):
        return len(shop.pods("server")) == count and shop.condition("Ready")["status"] == "True"

    with started(nodes) as kubernetes:
        install_operator(kubernetes, PACKAGES)
        shop = Banyan(kubernetes, "shop").create(
            mode="cluster", shards="3-4", copies=1, proxies=1, memory="64Mi", balance="load",
            balanceAfter="4s", balanceBusy=100).wait_ready()
        ballast = [f"ballast:{number}" for number in range(2600)]
        with shop.writer() as writer, shop.connect(shop.address(), shop.password()) as client:
            for key in ballast:
                client.call("SET", key, "x" * 49_000)
            shop.wait(lambda: has_servers(4), "a shard is added")
            assert client.call("UNLINK", *ballast) == len(ballast)
            shop.wait(lambda: has_servers(3), "the shard is removed")
        assert writer.errors == [] and writer.lost() == []
        events = kubernetes.kubectl("get events --field-selector reason=Balance")
        assert "Change from 3 to 4 shards. The 4 shards use" in events, events


@proof(limit_s=900)
def test_clients_of_a_cluster_notice_no_operation(nodes: Nodes):
    with started(nodes) as kubernetes:
        commands, resource = fenced("kubernetes.md", "Installing")
        assert (ROOT / "examples/kubernetes/quorum-cluster.yaml").read_text().endswith(resource)
        load_images(kubernetes, PACKAGES)
        kubernetes.run("bash", "-ec", commands.replace("examples/", f"{ROOT}/examples/")
                       .replace("build/packages", str(PACKAGES)))
        shop = Banyan(kubernetes, "shop").wait_ready()
        assert kubernetes.kubectl("get banyan --no-headers").split()[:4] == \
            ["shop", "cluster", "True", "False"]
        assert "If node1 failed" in shop.condition("Redundant")["message"]
        with shop.writer() as writer:
            check_unnoticed(writer, {
                "update": lambda: update(shop),
                "drain": lambda: shop.drain(primaries(shop)[0]),
                "5 shards": lambda: resize(shop, 15, shards=5),
                "3 shards": lambda: resize(shop, 9, shards=3),
                "password": lambda: rotate_password(shop, writer),
                "lost volume": lambda: lose_volume(shop, primaries(shop)[0])})
        assert len(kubernetes.get(f"{CORE}/persistentvolumeclaims")["items"]) == 9
        events = kubernetes.kubectl("get events --field-selector involvedObject.kind=Banyan")
        assert "Moving" in events and "Handing the role" in events and "second" not in events
        check_rest(shop)


@proof(limit_s=900)
def test_clients_of_a_group_notice_no_operation(nodes: Nodes):
    with started(nodes) as kubernetes:
        load_images(kubernetes, PACKAGES)
        kubernetes.run("helm", "install", "banyan", PACKAGES / "banyan-operator.tgz", "--namespace",
                       "tools", "--create-namespace")
        kubernetes.kubectl("apply -f", ROOT / "examples/kubernetes/group.yaml")
        group = Banyan(kubernetes, "sessions").wait_ready()
        with group.writer() as writer:
            check_unnoticed(writer, {
                "update": lambda: update(group),
                "drain": lambda: group.drain(primaries(group)[0]),
                "4 copies": lambda: resize(group, 4, copies=4),
                "2 copies": lambda: resize(group, 2, copies=2),
                "password": lambda: rotate_password(group, writer)})
            check_rest(group)
            # The Sentinels need no operator to replace a primary that is killed.
            kubernetes.kubectl("delete deployment banyan-operator --namespace tools")
            old = primaries(group)[0]
            kubernetes.kubectl(f"delete pod {old}")
            group.wait(lambda: primaries(group) not in ([], [old]), "another primary", 30)
            assert writer.lost() == []


@proof(limit_s=900)
def test_an_update_fails_no_search(nodes: Nodes):
    with started(nodes) as kubernetes:
        install_operator(kubernetes, PACKAGES)
        # A query that had to wait for the whole index would run out of time.
        shop = Banyan(kubernetes, "shop").create(
            copies=2, proxies=2, memory="1Gi", settings={"search-timeout": 500}).wait_ready()
        with shop.connect(shop.address(), shop.password()) as client:
            fill_with_texts(client, 15_000)
        for pod in shop.pods("server").values():
            with shop.connect(pod["status"]["podIP"], "banyan", shop.password("internal")) as its:
                shop.wait(lambda its=its: is_rewritten(its), "the file is rewritten")
        with shop.writer(SearchingWriter) as searcher:
            update(shop)
        assert searcher.errors == [] and searcher.acknowledged and searcher.lost() == []


class PrimaryWatch(threading.Thread):
    """Notes two servers of one shard that take writes, if the first still does after the second."""

    def __init__(self, banyan: Banyan):
        super().__init__(daemon=True)
        self.banyan, self.found, self.looks, self.is_over = banyan, [], 0, threading.Event()
        self.password = banyan.password("internal")
        self.start()

    def writers(self):
        return {(name, fields["run_id"]) for name, fields in
                roles(self.banyan, self.password).items() if fields["serves_writes"] == "1"}

    def run(self):
        before = set()
        while not self.is_over.wait(0.2):
            now = self.writers()
            shards = [name.rpartition("-")[0] for name, _ in before & now]
            if len(shards) != len(set(shards)):
                self.found.append(now)
            before, self.looks = now, self.looks + 1


@proof(limit_s=1500)
def test_deleting_all_pods_loses_no_write_in_quorum_mode(nodes: Nodes):
    with started(nodes) as kubernetes:
        install_operator(kubernetes, PACKAGES)
        both = [Banyan(kubernetes, mode).create(mode=mode, durability="quorum", proxies=1)
                for mode in ("group", "cluster")]
        watches = [PrimaryWatch(banyan.wait_ready()) for banyan in both]
        with both[0].writer() as one, both[1].writer() as other:
            for number in range(20):
                before = [banyan.pods() for banyan in both]
                # Every second time the processes are killed, so that none can hand over or save.
                for log in kubernetes.folder.glob("volume*/banyan.conf") if number % 2 else []:
                    kill_server_of(log.parent)
                kubernetes.kubectl("delete pods --all --wait=false")
                for banyan, pods, writer in zip(both, before, (one, other)):
                    banyan.wait_replaced(pods)
                    done = len(writer.acknowledged)
                    banyan.wait(lambda: len(writer.acknowledged) > done + 20, "writes go on", 60)
            for watch in watches:
                watch.is_over.set()
                watch.join()
                assert watch.found == [] and watch.looks > 100
            for writer in (one, other):
                print(f"{len(writer.acknowledged)} acknowledged writes")
                assert writer.lost() == []


def kill_server_of(volume: Path):
    """Kills the process whose working directory is this volume."""
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "cwd").samefile(volume):
                subprocess.run(["kill", "-KILL", process.name])


class KilledOperator(threading.Thread):
    """Runs the operator with its own permissions, and kills it after each line that it prints. It
    prints one for every object that it writes, every order that it sends and every new status."""

    def __init__(self, kubernetes: Kubernetes, name):
        super().__init__(daemon=True)
        token = kubernetes.folder / "token"
        token.write_text(kubernetes.kubectl("create token banyan-operator -n banyan-system"))
        self.words = [server_path().parent / "banyan-operator", "--namespace", "default",
                      "--resource", name, "--server", f"https://{NODE}:6443", "--token-file", token,
                      "--ca-cert-file", kubernetes.folder / "api.crt"]
        self.kubernetes, self.lines, self.process, self.is_over = kubernetes, [], None, False
        self.start()

    def run(self):
        while not self.is_over:
            with self.kubernetes.inside(), subprocess.Popen(self.words, stderr=subprocess.PIPE,
                                                            text=True) as self.process:
                self.lines.append(self.process.stderr.readline())
                self.process.send_signal(signal.SIGKILL)

    def stop(self):
        self.is_over = True
        while self.is_alive():
            self.process.kill()
            self.join(0.1)


@proof(limit_s=1200)
def test_killing_the_operator_at_every_step_changes_only_the_duration(nodes: Nodes):
    with started(nodes) as kubernetes:
        install_operator(kubernetes, PACKAGES)
        kubernetes.kubectl("delete deployment banyan-operator --namespace banyan-system")
        first = {"image": NEXT_IMAGE, "proxies": 1}
        cluster = Banyan(kubernetes, "cluster").create(mode="cluster", copies=2, **first)
        group = Banyan(kubernetes, "group").create(durability="quorum", **first)
        operators = [KilledOperator(kubernetes, banyan.name) for banyan in (cluster, group)]
        try:
            with cluster.wait_ready().writer() as one, group.wait_ready().writer() as other:
                for of_cluster, of_group in (
                        ({"shards": 4}, {"copies": 5}), ({"shards": 3}, {"copies": 3}),
                        2 * [{"settings": {"threads": 1, "timeout": 900}}]):
                    cluster.change(**of_cluster)
                    group.change(**of_group).wait_ready()
                    cluster.wait_ready()
                for banyan, writer in ((cluster, one), (group, other)):
                    rotate_password(banyan, writer)
                    lose_volume(banyan, primaries(banyan)[0])
                    assert writer.take_report()[0] == [] and writer.lost() == []
                assert (len(roles(cluster)), len(roles(group))) == (6, 3)
        finally:
            for operator in operators:
                operator.stop()
        print(f"{sum(len(operator.lines) for operator in operators)} kills")
        assert all(len(operator.lines) > 40 for operator in operators)


@proof(limit_s=900)
def test_backups_restores_tls_and_following_a_redis(nodes: Nodes):
    with started(nodes) as kubernetes:
        install_operator(kubernetes, PACKAGES)
        with kubernetes.inside():
            redis = nodes.redis(protected_mode="no", repl_diskless_sync_delay=0)
            source = redis.client()
        source.call("SET", "early", "yes")
        source.call("CONFIG", "SET", "requirepass", "of-redis")
        certificates = Certificates(nodes.folder / "tls")
        files = dict(zip(("tls.crt", "tls.key", "ca.crt"), certificates.settings().values()))
        kubernetes.apply(
            secret("redis", password="of-redis"), secret("mine", password="one", app="two"),
            secret("tls", **{key: Path(path).read_text() for key, path in files.items()}),
            {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "backups"},
             "spec": {"accessModes": ["ReadWriteOnce"],
                      "resources": {"requests": {"storage": "1Gi"}}}})
        old = Banyan(kubernetes, "old").create(
            copies=2, passwords={"secret": "mine"}, users={"app": "~* +@read"},
            start={"follow": {"url": f"redis://{NODE}:{redis.port}", "secret": "redis"}},
            backup={"to": "old", "claim": "backups"}).wait_ready()
        source.call("SET", "late", "yes")

        def call(*words, login=("one",)):
            with old.connect(old.address(), *login) as client:
                return client.call(*words)
        old.wait(lambda: call("MGET", "early", "late", login=("app", "two")) == [b"yes"] * 2,
                 "it follows", 60)
        old.change(start=None).wait_ready()
        old.wait(lambda: not old.pods("follow"), "the relay has ended")
        old.wait(lambda: old.condition("BackedUp").get("status") == "True", "it is backed up")
        second = int(time.time()) + 2
        old.wait(lambda: time.time() > second + 1.5, "the second has passed")
        call("FLUSHALL")
        until = datetime.datetime.fromtimestamp(second, datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        restore = {"from": "old", "claim": "backups", "until": "2020-01-01T00:00:00Z"}
        new = Banyan(kubernetes, "new").create(mode="cluster", copies=1, proxies=1,
                                               tls={"secret": "tls"}, start={"restore": restore})
        new.wait(lambda: "restore has failed" in new.condition("Ready").get("message", ""),
                 "a time before the backup is refused")
        assert "2020-01-01" in new.message and new.condition("Available")["status"] == "False"
        new.change(start={"restore": {"until": until}})
        kubernetes.kubectl("delete job new-restore")
        new.wait_ready()

        def restored():
            tls = certificates.context()
            with kubernetes.inside(), Client(6379, new.address(), tls=tls) as client:
                client.call("AUTH", new.password())
                return [client.call("GET", key) for key in ("early", "late")]
        new.wait(lambda: restored() == [b"yes"] * 2, "the keys are back", 30)
        old.change(settings={"maxmemory-polcy": "allkeys-lru"})
        old.wait(lambda: old.condition("Ready") and "Did you mean maxmemory-policy?" in old.message,
                 "the mistake is reported", 30)
