"""./dev demo kubernetes: a quorum cluster under the operator, and what its client sees."""
import shutil
import tempfile
from collections.abc import Callable
from pathlib import Path

from . import builds, image, packages, peers
from .common import BUILD, ROOT, DevError, say
from .kubernetes import Kubernetes
from .kubernetes_use import NEXT_IMAGE, Banyan, install_operator, timed

from lib.counting import CountingWriter

EXAMPLE = "examples/kubernetes/quorum-cluster.yaml"


def watch(writer: CountingWriter, what: str, work: Callable[[], object]) -> None:
    say(f"\n{what}")
    before = len(writer.acknowledged)
    took = timed("It took", work)
    errors, reconnections, longest_s = writer.take_report()
    say(f"{took}. The client wrote {len(writer.acknowledged) - before} keys, got {len(errors)} "
        f"errors, reconnected {reconnections} times, and waited {longest_s:.2f} s at most.")


def show(kubernetes: Kubernetes, files: Path) -> int:
    say(f"kubectl apply -f banyan-operator.yaml\nkubectl apply -f {EXAMPLE}")
    install_operator(kubernetes, files)
    kubernetes.kubectl("apply -f", ROOT / EXAMPLE)
    shop = Banyan(kubernetes, "shop", lambda message: say(f"    {message}")).wait_ready()
    say(f"\nkubectl get banyan\n{kubernetes.kubectl('get banyan')}")

    def delete_pods() -> None:
        before = {name: pod for name, pod in shop.pods("server").items() if name.endswith("-0")}
        kubernetes.kubectl("delete pod --wait=false", *before)
        shop.wait_replaced(before)

    with shop.writer() as writer:
        watch(writer, "Deleting one pod of each shard, while a client writes through the proxies",
              delete_pods)
        watch(writer, "Upgrading to another image",
              lambda: shop.change(image=NEXT_IMAGE).wait_ready())
    lost = writer.lost()
    say(f"\nOf {len(writer.acknowledged)} acknowledged writes, {len(lost)} are lost.")
    return 1 if lost else 0


def run_demo(server: Path | None) -> int:
    if not peers.is_installed("kubernetes") and not peers.can_install():
        raise DevError(peers.how_to_get("kubernetes"))
    packages.install("run", "kubernetes")
    peers.install("kubernetes")
    if not server:
        builds.build("release", image.PROGRAMS)
    folder = Path(tempfile.mkdtemp(prefix="banyan-kubernetes-"))
    try:
        image.make(server.absolute().parent if server else BUILD / "release/bin", folder / "files",
                   image.default_name())
        say("Starting Kubernetes in namespaces of its own")
        with Kubernetes(folder / "node") as kubernetes:
            return show(kubernetes, folder / "files")
    finally:
        shutil.rmtree(folder, ignore_errors=True)
