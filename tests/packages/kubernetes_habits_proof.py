"""What users of other operators do, on a real Kubernetes. It needs ./dev package --prove."""
import contextlib
import json
import re
import tarfile
import time
from pathlib import Path

from devkit import image
from devkit.kubernetes import NODE, Kubernetes
from devkit.kubernetes_use import CORE, NEXT_IMAGE, Banyan, install_operator, load_images
from lib.counting import CountingWriter
from lib.machine import PACKAGES
from lib.nodes import Nodes, Skip
from lib.resp import Client
from lib.tls import Certificates
from packages.kubernetes_proof import operator_metrics, primaries, proof, secret, started

BACKUPS = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "backups"},
           "spec": {"accessModes": ["ReadWriteOnce"],
                    "resources": {"requests": {"storage": "1Gi"}}}}
POD_MONITORS = {
    "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
    "metadata": {"name": "podmonitors.monitoring.coreos.com"},
    "spec": {"group": "monitoring.coreos.com", "scope": "Namespaced",
             "names": {"kind": "PodMonitor", "plural": "podmonitors"},
             "versions": [{"name": "v1", "served": True, "storage": True, "schema": {
                 "openAPIV3Schema": {"type": "object",
                                     "x-kubernetes-preserve-unknown-fields": True}}}]}}


def status(banyan: Banyan):
    return json.loads(banyan.kubernetes.kubectl(f"get banyan {banyan.name} -o json"))["status"]


def uids(objects):
    return {each["metadata"]["uid"] for each in objects}


def claims(kubernetes: Kubernetes):
    return kubernetes.get(f"{CORE}/persistentvolumeclaims")["items"]


def wait_blocked(banyan: Banyan, words):
    banyan.wait(lambda: banyan.condition("Ready").get("reason") == "Blocked" and
                words in banyan.message, f"it is blocked by {words}", 120)


def check_unharmed(writer: CountingWriter):
    errors, lost = writer.take_report()[0], writer.lost()
    assert not errors and not lost and writer.acknowledged, f"errors: {errors}, lost: {lost}"


def refusal_of(work):
    try:
        work()
    except OSError as error:
        return str(error)
    return "it was accepted"


@proof(limit_s=900)
def test_a_single_server_grows_takes_requests_hibernates_and_shrinks(nodes: Nodes):
    with started(nodes) as kubernetes:
        install_operator(kubernetes, PACKAGES)
        kubernetes.apply(BACKUPS)
        shop = Banyan(kubernetes, "shop").create(
            copies=1, proxies=1, memory="0.5Gi", backup={"to": "b", "claim": "backups"})
        assert not shop.wait_ready().pods("sentinel")
        assert claims(kubernetes)[1]["spec"]["resources"]["requests"]["storage"] == "2Gi"
        with shop.writer() as writer:
            kubernetes.kubectl("scale banyan shop --replicas 3")
            shop.wait_ready().change(requests={"switchover": "shop-server-2"}).wait_ready()
            assert primaries(shop) == [status(shop)["primary"]] == ["shop-server-2"]
            assert (status(shop)["copies"], status(shop)["version"]) == (3, image.version())
            check_unharmed(writer)
            before = uids(shop.pods().values())
            shop.change(requests={"restart": "1"}).wait_ready()
            shop.wait(lambda: not before & uids(shop.pods().values()), "all pods are new", 30)
            shop.wait(lambda: shop.condition("BackedUp")["status"] == "True", "it is backed up", 90)
            asked_at = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - 2))
            shop.change(requests={"backup": "1"}).wait_ready()
            shop.wait(lambda: status(shop)["lastBackup"] >= asked_at, "the new backup shows", 90)
            check_unharmed(writer)
        before = uids(claims(kubernetes))
        shop.change(hibernate=True)
        shop.wait(lambda: shop.condition("Ready").get("reason") == "Hibernated", "it hibernates")
        assert {pod["status"]["phase"] for pod in shop.pods().values()} <= {"Succeeded", "Failed"}
        shop.wait(lambda: not shop.pods(), "Kubernetes has removed the pods that have ended", 30)
        assert uids(claims(kubernetes)) == before
        shop.change(hibernate=None, copies=1).wait_ready()
        assert writer.lost() == []
        assert [each["metadata"]["name"] for each in claims(kubernetes)] == \
            ["backups", "data-shop-server-0"]


@proof(limit_s=900)
def test_the_data_outlast_a_deleted_claim_and_resources_of_another_kind(nodes: Nodes):
    with started(nodes) as kubernetes:
        install_operator(kubernetes, PACKAGES)
        shop = Banyan(kubernetes, "shop").create(copies=1).wait_ready()
        with shop.connect(shop.address(), shop.password()) as client:
            client.call("SET", "kept", 1)
        kubernetes.kubectl("delete pvc data-shop-server-0 --wait=false")
        wait_blocked(shop, "Give it a running replica")
        shop.change(copies=3).wait_ready()
        for spec, words in (({"mode": "cluster"}, "have the data of a group"),
                            ({"durability": "quorum"}, "has the durability async"), ({}, None)):
            kubernetes.kubectl("delete banyan shop --cascade=foreground")
            shop = Banyan(kubernetes, "shop").create(copies=3, **spec)
            wait_blocked(shop, words) if words else shop.wait_ready()
        with shop.connect(shop.address(), shop.password()) as client:
            assert client.call("GET", "kept") == b"1"


@proof(limit_s=600)
def test_old_volumes_get_less_memory_only_if_their_data_fit(nodes: Nodes):
    def create(limit: str) -> Banyan:
        return Banyan(kubernetes, "shop").create(copies=1, resources={"limits": {"memory": limit}})

    def limit_of(banyan: Banyan) -> str:
        pod, = banyan.pods("server").values()
        return pod["spec"]["containers"][0]["resources"]["limits"]["memory"]
    with started(nodes) as kubernetes:
        install_operator(kubernetes, PACKAGES)
        shop = create("512Mi").wait_ready()
        with shop.connect(shop.address(), shop.password()) as client:
            client.pipeline([("SETRANGE", f"k{number}", 1_000_000, "x") for number in range(100)])
        kubernetes.kubectl("delete banyan shop --cascade=foreground")
        shop = create("80Mi")
        shop.wait(lambda: shop.condition("Available").get("status") == "True", "it serves")
        wait_blocked(shop, "allowEviction")
        assert limit_of(shop) == "512Mi"
        kubernetes.kubectl("delete banyan shop --cascade=foreground")
        shop = create("400Mi").wait_ready()
        assert limit_of(shop) == "400Mi"
        with shop.connect(shop.address(), shop.password()) as client:
            assert client.call("DBSIZE") == 100


def check_schema(kubernetes: Kubernetes):
    for spec, words in (
            ({"memory": "lots"}, "spec.memory"), ({"memory": 5}, "spec.memory"),
            ({"resources": {"limits": {"memory": "1GB"}}}, "limits.memory"),
            ({"durability": "quorum", "storage": {"ephemeral": True}}, "need volumes"),
            ({"mode": "cluster", "services": {"main": {"type": "NodePort"}}}, "through proxies"),
            ({"backup": {"to": "folder"}}, "on a claim"),
            ({"backup": {"to": "s3://b/shop", "keep": "6m"}}, "ambiguous"),
            ({"passwords": {"grace": "soon"}}, "grace")):
        assert words in refusal_of(lambda: Banyan(kubernetes, "wrong").create(**spec)), spec


@proof(limit_s=900)
def test_a_cache_without_volumes_has_its_services_and_says_why_it_is_blocked(nodes: Nodes):
    with started(nodes) as kubernetes:
        load_images(kubernetes, PACKAGES)
        kubernetes.run("helm", "install", "banyan", PACKAGES / "banyan-operator.tgz", "--set",
                       "namespaced=true,imagePullSecrets[0].name=registry")
        assert "banyan" not in kubernetes.kubectl("get clusterroles")
        check_schema(kubernetes)
        kubernetes.kubectl("create serviceaccount own")
        cache = Banyan(kubernetes, "cache").create(
            copies=2, proxies=1, storage={"ephemeral": True}, monitoring={"podMonitor": True},
            services={"main": {"type": "NodePort", "annotations": {"team": "shop"}}},
            resources={"requests": {"cpu": 0.01}},
            roles={"proxies": {"pods": {"serviceAccountName": "own"}}})
        wait_blocked(cache, "podmonitors")
        kubernetes.apply(POD_MONITORS)
        service = cache.wait_ready().kubernetes.get(f"{CORE}/services/cache")
        assert service["metadata"]["annotations"]["team"] == "shop" and not claims(kubernetes)
        assert "cache" in kubernetes.kubectl("get podmonitors")
        proxy, = cache.pods("proxy").values()
        assert proxy["spec"]["serviceAccountName"] == "own"
        with cache.connect(NODE, cache.password(),
                           port=service["spec"]["ports"][0]["nodePort"]) as outside:
            outside.call("SET", "kept", 1)
        for key, wrong, words in (("image", "localhost/none:1", "Image"),
                                  ("pods", {"priorityClassName": "none"}, "no PriorityClass"),
                                  ("pods", {"serviceAccountName": "none"}, "serviceaccount")):
            wait_blocked(cache.change(**{key: wrong}), words)
            cache.change(**{key: None}).wait_ready()
        before = cache.pods("server")
        kubernetes.kubectl("rollout restart statefulset cache-server")
        cache.wait_replaced(before)
        with cache.connect(cache.address(), cache.password()) as client:
            assert client.call("GET", "kept") == b"1"
        cache.change(monitoring=None, services=None).wait_ready()
        assert kubernetes.kubectl("get podmonitors") == ""
        assert kubernetes.get(f"{CORE}/services/cache")["spec"]["type"] == "ClusterIP"


@proof(limit_s=900)
def test_clients_notice_neither_a_new_authority_nor_a_new_internal_password(nodes: Nodes):
    with started(nodes) as kubernetes:
        install_operator(kubernetes, PACKAGES)
        both = {name: Certificates(nodes.folder / name) for name in ("first", "second")}
        for name, certificates in both.items():
            texts = (Path(path).read_text() for path in certificates.settings().values())
            kubernetes.apply(secret(name, **dict(zip(("tls.crt", "tls.key", "ca.crt"), texts))))
        shop = Banyan(kubernetes, "shop").create(copies=2, proxies=1, tls={"secret": "first"})
        host, password = shop.wait_ready().address(), shop.password()
        trust = both["first"].context()
        trust.load_verify_locations(both["second"].path("authority.crt"))

        def connect():
            with kubernetes.inside():
                client = Client(6379, host, tls=trust)
            client.call("AUTH", password)
            return client
        with CountingWriter(connect) as writer:
            kubernetes.kubectl("patch secret shop-internal --patch",
                               '{"stringData": {"password": "replaced"}}')
            shop.change(tls={"secret": "second"}).wait_ready()
            assert writer.lost() == [] and writer.acknowledged
            assert not [each for each in writer.take_report()[0] if "ReplyError" in each]
        shop.wait(lambda: shop.password("internal", "ca.crt") ==
                  Path(both["second"].path("authority.crt")).read_text(), "the old one is gone", 30)
        with kubernetes.inside(), Client(6379, host, tls=both["second"].context(None)) as client:
            assert client.call("AUTH", password) == "OK"


@proof(limit_s=900)
def test_pods_meet_a_quota_and_leave_their_ids_to_openshift(nodes: Nodes):
    with started(nodes) as kubernetes:
        install_operator(kubernetes, PACKAGES)
        kubernetes.kubectl("create quota team --hard=limits.cpu=20,limits.memory=20Gi,"
                           "requests.cpu=20,requests.memory=20Gi")
        kubernetes.kubectl("annotate namespace default openshift.io/sa.scc.uid-range=1000/1000")
        shop = Banyan(kubernetes, "shop").create(copies=2, proxies=1, storage={"ephemeral": True})
        wait_blocked(shop, "Give the resource its 'memory'")
        pods = shop.change(memory="64Mi").wait_ready().pods()
        assert len(pods) == 6
        for name, pod in pods.items():
            assert not {"runAsUser", "runAsGroup", "fsGroup"} & set(pod["spec"]["securityContext"])
            limits = pod["spec"]["containers"][0]["resources"]["limits"]
            assert set(limits) == {"cpu", "memory"}, name
        with shop.writer() as writer:
            shop.change(requests={"restart": "1"}).wait_ready()
            shop.wait(lambda: not uids(pods.values()) & uids(shop.pods().values()), "all are new")
            check_unharmed(writer)


def needs_previous(test):
    def skip(_: Nodes):
        raise Skip("it needs --previous, with the image and the chart beside that package")
    has_previous = (PACKAGES / "previous/banyan-operator.tgz").exists()
    return proof(limit_s=1200)(test) if has_previous else skip


@needs_previous
def test_a_helm_upgrade_takes_over_the_resources_of_the_previous_operator(nodes: Nodes):
    archive, chart = (PACKAGES / f"previous/banyan-{end}" for end in ("image.tar", "operator.tgz"))
    with tarfile.open(archive) as files:
        its_name = json.load(files.extractfile("manifest.json"))[0]["RepoTags"][0]
    previous, helm = "localhost/banyan:previous", ["--namespace", "tools", "--create-namespace"]
    with started(nodes) as kubernetes, contextlib.ExitStack() as stack:
        kubernetes.load_image(archive)
        kubernetes.run("ctr", "--namespace=k8s.io", "images", "tag", its_name, previous)
        load_images(kubernetes, PACKAGES)
        kubernetes.run("helm", "install", "banyan", chart, *helm, "--set", f"image={previous}")
        kubernetes.apply(BACKUPS)
        group = Banyan(kubernetes, "group").create(durability="quorum", proxies=2,
                                                   backup={"to": "b", "claim": "backups"})
        pinned = Banyan(kubernetes, "pinned").create(copies=2, proxies=1, image=previous)
        writers = [stack.enter_context(each.wait_ready().writer()) for each in (group, pinned)]
        group.wait(lambda: group.condition("BackedUp")["status"] == "True", "it is backed up", 90)
        volumes, pods = uids(claims(kubernetes)), uids(pinned.pods().values())
        kubernetes.run("helm", "upgrade", "banyan", PACKAGES / "banyan-operator.tgz", *helm,
                       "--reuse-values", "--set", f"image={NEXT_IMAGE}")
        group.wait(lambda: {pod["spec"]["containers"][0]["image"] for pod in group.pods().values()}
                   == {NEXT_IMAGE}, "all pods have the new image", 600)
        for each in (group, pinned):
            each.wait_ready()
        assert status(group)["backupDestination"], "the definition has the new fields"
        assert uids(claims(kubernetes)) == volumes and uids(pinned.pods().values()) == pods
        assert "Delete" not in kubernetes.kubectl("get statefulsets -o jsonpath={..whenScaled}")
        assert "banyans" in kubernetes.kubectl("get clusterrole edit --output json")
        group.wait(lambda: group.condition("BackedUp")["status"] == "True", "backups go on", 90)
        for writer in writers:
            print(f"{len(writer.acknowledged)} writes, longest request {writer.longest_s:.2f} s")
            check_unharmed(writer)


def resident_bytes(program):
    """The peak of the largest process of this program. Other tests may be running it too."""
    largest = 0
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "cmdline").read_bytes().startswith(program):
                peak = re.findall(r"VmHWM:\s+(\d+) kB", (process / "status").read_text())
                largest = max(largest, int(peak[0]) << 10)
    return largest


@proof(limit_s=900)
def test_twenty_resources_at_rest_cost_little(nodes: Nodes):
    with started(nodes) as kubernetes:
        install_operator(kubernetes, PACKAGES)
        for banyan in [Banyan(kubernetes, f"shop{number}").create(copies=1, settings={"threads": 1})
                       for number in range(20)]:
            banyan.wait_ready()
        first, began = operator_metrics(kubernetes), time.monotonic()
        # These passes take longer than a watch lasts.
        banyan.wait(lambda: operator_metrics(kubernetes)["passes_total"] >=
                    first["passes_total"] + 20 * 35, "each resource has had 35 passes")
        requests = operator_metrics(kubernetes)["api_requests_total"] - first["api_requests_total"]
        rate = requests / (time.monotonic() - began)
        peak = resident_bytes(b"banyan-operator\0")
        print(f"{rate:.2f} requests a second, and at most {peak / 1e6:.0f} MB")
        assert rate <= 1 and 0 < peak <= 64e6
