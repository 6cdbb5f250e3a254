"""A real Kubernetes of one node, in namespaces of its own, for the demo and for the proofs.

It needs root, and leaves the machine as it is. The kernel's settings and its control groups are
read-only inside, so pods have no limits of memory or CPU. All its processes end with it."""
import json
import os
import secrets
import shutil
import ssl
import subprocess
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from . import image, peers
from .common import DevError
from .group import wait_until

from lib import own_network

NODE, PODS, SERVICES, API = "10.210.0.1", "10.211.0.0/22", "10.212.0.0/24", "10.212.0.1"
VOLUMES = 60
SANDBOX = "localhost/sandbox:1"
# The kubelet insists on these values. It finds them in plain files, so the kernel keeps its own.
KERNEL_SETTINGS = {"kernel/panic": 10, "kernel/panic_on_oops": 1, "vm/overcommit_memory": 1}
ISOLATION = f"""set -e
hostname node1
mount --bind /proc/sys/net /proc/sys/net
mount --rbind /proc/sys /proc/sys
mount -o remount,bind,ro /proc/sys
for name in {" ".join(KERNEL_SETTINGS)}; do mount --bind "kernel/$name" "/proc/sys/$name"; done
findmnt --submounts --noheadings --list --output TARGET /sys | xargs -n 1 mount -o remount,bind,ro
mount -t tmpfs none /run
mount --bind var-lib /var/lib
mount --bind var-log /var/log
mount --bind resolv.conf /etc/resolv.conf
mount --make-rshared /
ip link set lo up
ip link add uplink type bridge
ip address add {NODE}/24 dev uplink
ip link set uplink up
ip route add {SERVICES} dev uplink
echo 1 >/proc/sys/net/ipv4/ip_forward
echo isolated
read -r _ || true
"""
Json = Any


class Kubernetes:
    def __init__(self, folder: Path) -> None:
        if os.geteuid() != 0:
            raise DevError("a Kubernetes in namespaces needs root")
        self.folder, self.token = folder, secrets.token_hex(16)
        self.environment = {
            "PATH": f"/usr/sbin:/usr/bin:/sbin:/bin:{peers.prefix('kubernetes')}/bin",
            "HOME": str(folder), "KUBECONFIG": str(folder / "kubeconfig")}
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self._write_files()
        # The namespaces end when this process does, since it then closes the shell's input.
        self.holder = subprocess.Popen(
            ["unshare", "--net", "--mount", "--pid", "--uts", "--ipc", "--fork", "--kill-child",
             "--mount-proc", "bash", "-c", ISOLATION], cwd=folder, env=self.environment,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        if not self.holder.stdout or self.holder.stdout.readline() != "isolated\n":
            raise DevError("the namespaces for Kubernetes could not be made")
        children = Path(f"/proc/{self.holder.pid}/task/{self.holder.pid}/children")
        self.pid = children.read_text().strip()
        self.network = os.open(f"/proc/{self.pid}/ns/net", os.O_RDONLY)
        self.trust = ssl.create_default_context(cafile=folder / "api.crt")

    def __enter__(self) -> "Kubernetes":
        try:
            self._start_control_plane()
            self._start_node()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.holder.communicate()
        for process in self.processes.values():
            process.wait()
        os.close(self.network)

    def words(self, *command: str | Path) -> list[str]:
        return ["nsenter", "--target", self.pid, "--net", "--mount", "--pid", "--uts", "--ipc",
                "--wd", *map(str, command)]

    def run(self, *command: str | Path, text: str = "") -> str:
        done = subprocess.run(self.words(*command), env=self.environment, input=text, text=True,
                              capture_output=True)
        if done.returncode != 0:
            raise OSError(f"{' '.join(map(str, command))}: {done.stdout}{done.stderr}")
        return done.stdout

    def kubectl(self, words: str, *more: str | Path) -> str:
        return self.run("kubectl", *words.split(), *more)

    def apply(self, *objects: Json) -> None:
        self.run("kubectl", "apply", "-f", "-",
                 text=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    @contextmanager
    def inside(self) -> Iterator[None]:
        """The sockets that this thread opens meanwhile reach the pods and the Services."""
        with own_network.visiting(self.network):
            yield

    def get(self, path: str) -> Json:
        """Reads from the API server, which is much cheaper than starting kubectl."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                             urllib.request.HTTPSHandler(context=self.trust))
        request = urllib.request.Request(f"https://{NODE}:6443{path}",
                                         headers={"Authorization": f"Bearer {self.token}"})
        with self.inside(), opener.open(request, timeout=20) as response:
            return json.load(response)

    def load_image(self, archive: Path) -> None:
        self.run("ctr", "--namespace", "k8s.io", "images", "import", archive)

    def _start(self, *command: str) -> None:
        with open(self.folder / f"{command[0]}.log", "wb") as log:
            self.processes[command[0]] = subprocess.Popen(
                self.words(*command), env=self.environment, stdin=subprocess.DEVNULL, stdout=log,
                stderr=log)

    def _await(self, what: str, path: str, holds: Any = bool) -> None:
        wait_until(lambda: holds(self.get(path)), f"{what} (see {self.folder}/*.log)", 240, 0.3)

    def _start_control_plane(self) -> None:
        store = "http://127.0.0.1:2379"
        self._start("etcd", "--data-dir=etcd", "--unsafe-no-fsync", f"--listen-client-urls={store}",
                    f"--advertise-client-urls={store}")
        self._start("kube-apiserver", f"--etcd-servers={store}", f"--advertise-address={NODE}",
                    f"--service-cluster-ip-range={SERVICES}", "--tls-cert-file=api.crt",
                    "--tls-private-key-file=api.key", "--token-auth-file=tokens.csv",
                    "--authorization-mode=RBAC", "--service-account-key-file=api.crt",
                    "--service-account-signing-key-file=api.key",
                    "--service-account-issuer=https://kubernetes.default.svc",
                    "--kubelet-preferred-address-types=InternalIP")
        self._await("the API server answers", "/api/v1/namespaces/default")
        # The controller manager gives up if the API server is not healthy within ten seconds.
        wait_until(lambda: self.kubectl("get --raw /readyz"), "the API server is ready", 240, 0.3)
        alone = ["--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0"]
        self._start("kube-controller-manager", *alone, "--root-ca-file=api.crt",
                    "--service-account-private-key-file=api.key",
                    f"--flex-volume-plugin-dir={self.folder}/plugins")
        self._start("kube-scheduler", *alone)

    def _start_node(self) -> None:
        self._start("containerd", "--config=containerd.toml")
        root = self.folder / "sandbox"
        image.add_programs(root, [Path(str(shutil.which("busybox")))])
        image.write_archive(root, SANDBOX, ["busybox", "sleep", "1000000000"], root / "image.tar")
        wait_until(lambda: self.run("ctr", "version"), "containerd answers", 120, 0.3)
        self.load_image(root / "image.tar")
        self._start("kubelet", "--config=kubelet.json", "--kubeconfig=kubeconfig",
                    f"--node-ip={NODE}")
        self._start("kube-proxy", "--kubeconfig=kubeconfig", "--proxy-mode=nftables",
                    f"--cluster-cidr={PODS}", "--oom-score-adj=0", "--conntrack-max-per-core=0",
                    "--conntrack-tcp-timeout-established=0", "--conntrack-tcp-timeout-close-wait=0")
        self._start("coredns", "-conf", "Corefile")
        self._await("the controllers run", "/api/v1/namespaces/default/serviceaccounts/default")
        self._add_volumes()
        self.kubectl("label namespace default pod-security.kubernetes.io/enforce=restricted")
        self._await("the node is ready", "/api/v1/nodes/node1", lambda node: any(
            each["type"] == "Ready" and each["status"] == "True"
            for each in node["status"]["conditions"]))

    def _add_volumes(self) -> None:
        """There is no provisioner, so there are enough volumes from the start."""
        for number in range(VOLUMES):
            (self.folder / f"volume{number}").mkdir()
            (self.folder / f"volume{number}").chmod(0o777)
        self.apply(*({"apiVersion": "v1", "kind": "PersistentVolume",
                      "metadata": {"name": f"volume{number}"},
                      "spec": {"capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"],
                               "hostPath": {"path": str(self.folder / f"volume{number}")}}}
                     for number in range(VOLUMES)))

    def _write_files(self) -> None:
        here = self.folder
        files: dict[str, Json] = {f"kernel/{name}": each for name, each in KERNEL_SETTINGS.items()}
        files["resolv.conf"] = f"nameserver {NODE}\n"
        files["tokens.csv"] = f"{self.token},admin,admin,system:masters\n"
        files["Corefile"] = f". {{\n  bind {NODE}\n  kubernetes cluster.local {{\n" \
            f"    kubeconfig {here}/kubeconfig here\n  }}\n}}\n"
        files["kubeconfig"] = {
            "apiVersion": "v1", "kind": "Config", "current-context": "here",
            "contexts": [{"name": "here", "context": {"cluster": "here", "user": "admin"}}],
            "users": [{"name": "admin", "user": {"token": self.token}}],
            "clusters": [{"name": "here", "cluster": {
                "server": f"https://{NODE}:6443", "certificate-authority": f"{here}/api.crt"}}]}
        files["cni/pods.conflist"] = {"cniVersion": "1.0.0", "name": "pods", "plugins": [{
            "type": "bridge", "bridge": "pods", "isGateway": True, "hairpinMode": True,
            "ipam": {"type": "host-local", "subnet": PODS,
                     "routes": [{"dst": SERVICES}, {"dst": f"{NODE}/32"}]}}]}
        # In these modes, runc and the kubelet leave control groups and limits alone.
        files["runc"] = '#!/bin/sh\nexec /usr/sbin/runc --rootless=true "$@"\n'
        files["kubelet.json"] = {
            "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
            "featureGates": {"KubeletInUserNamespace": True}, "cgroupsPerQOS": False,
            "enforceNodeAllocatable": [], "oomScoreAdj": 0, "failSwapOn": False,
            "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
            "authorization": {"mode": "AlwaysAllow"},
            "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock",
            "evictionHard": {"memory.available": "100Mi"}, "imageGCHighThresholdPercent": 100,
            "volumePluginDir": f"{here}/plugins", "resolvConf": "", "clusterDNS": [NODE],
            "clusterDomain": "cluster.local"}
        cri = 'plugins."io.containerd.grpc.v1.cri"'
        files["containerd.toml"] = "\n".join([
            "version = 2", f'plugins."io.containerd.internal.v1.opt".path = "{here}/opt"',
            f"[{cri}]", f'sandbox_image = "{SANDBOX}"', "disable_cgroup = true",
            "disable_apparmor = true", "restrict_oom_score_adj = true",
            f'cni = {{bin_dir = "/usr/lib/cni", conf_dir = "{here}/cni"}}',
            f"[{cri}.containerd.runtimes.runc]", 'runtime_type = "io.containerd.runc.v2"',
            f'options = {{BinaryName = "{here}/runc"}}', ""])
        for name, content in files.items():
            (here / name).parent.mkdir(parents=True, exist_ok=True)
            (here / name).write_text(content if isinstance(content, str) else json.dumps(content))
        (here / "runc").chmod(0o755)
        for name in ("var-lib", "var-log"):
            (here / name).mkdir()
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:P-256", "-nodes", "-days", "2", "-subj", "/CN=api",
                        "-addext", f"subjectAltName=IP:{NODE},IP:{API},DNS:kubernetes.default.svc",
                        "-keyout", "api.key", "-out", "api.crt"],
                       cwd=here, check=True, capture_output=True)
