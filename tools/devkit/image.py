"""The container image as an OCI archive, and what installs the operator. No engine is needed."""
import gzip
import hashlib
import io
import json
import platform
import re
import shutil
import subprocess
import tarfile
import tempfile
from pathlib import Path

from .common import ROOT

PROGRAMS = ["banyan", "banyan-server", "banyan-proxy", "banyan-deploy", "banyan-operator",
            "banyan-backup", "banyan-relay", "banyan-check", "banyan-dashboard"]
SECOND_NAMES = {"banyan-sentinel": "banyan-server", "banyan-restore": "banyan-backup"}
USER = 999
LIBRARIES = Path(f"/lib/{platform.machine()}-linux-gnu")
SOURCES = ROOT / "packaging/kubernetes"
OCI = "application/vnd.oci.image"


def version() -> str:
    text = (ROOT / "src/base/version.h").read_text()
    return str(re.findall(r'kBanyanVersion = "([^"]+)"', text)[0])


def default_name() -> str:
    return f"localhost/banyan:{version()}"


def output_of(*words: str | Path) -> str:
    return subprocess.run(words, capture_output=True, text=True).stdout


def libraries_of(program: Path) -> set[Path]:
    return set(map(Path, re.findall(r"\s(/\S+) \(0x", output_of("ldd", program))))


def licences_of(files: set[Path]) -> set[Path]:
    """Those of the packages that these files come from."""
    owners = output_of("dpkg-query", "--search", *(f"*/{path.name}" for path in files))
    return {licence for line in owners.splitlines()
            if (licence := Path("/usr/share/doc", line.partition(":")[0], "copyright")).exists()}


def is_debians(file: Path) -> bool:
    return any(map(file.is_relative_to, ("/etc", "/lib", "/lib64", "/usr/lib", "/usr/share")))


def add_file(root: Path, source: Path) -> None:
    """Puts a file of this system at the same path.

    The libraries of a compiler that was installed elsewhere go beside Debian's, because the image
    has no ld.so.cache that could name another folder.
    """
    place = source if is_debians(source) else LIBRARIES / source.name
    target = root / place.relative_to("/")
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(source, target)


def add_programs(root: Path, programs: list[Path]) -> None:
    """With the libraries that they need, and the licences of the packages that these come from."""
    (root / "usr/bin").mkdir(parents=True, exist_ok=True)
    taken = {path for path in programs if path.is_relative_to("/usr")}
    for program in programs:
        subprocess.run(["strip", "-o", root / "usr/bin" / program.name, program], check=True)
        taken |= libraries_of(program)
    for library in taken - set(programs):
        add_file(root, library)
    for licence in licences_of(taken):
        add_file(root, licence)


def add_optional_libraries(root: Path) -> None:
    """The server loads these only for Chinese text and for shapes."""
    for pattern in ("*/libicui18n.so.[0-9][0-9]", "*/libgeos_c.so.1"):
        for library in sorted(Path("/usr/lib").glob(pattern))[-1:]:
            taken = {library, *libraries_of(library)}
            for file in taken | licences_of(taken):
                add_file(root, file)


def add_utf16_converter(root: Path) -> None:
    """iconv loads it for a configuration file that Windows has saved."""
    for name in ("gconv-modules", "UTF-16.so"):
        add_file(root, Path(f"/usr{LIBRARIES}/gconv", name))


def fill_root(root: Path, programs: Path) -> None:
    tools = [Path(path) for path in [shutil.which("redis-cli")] if path]
    add_optional_libraries(root)  # First, so that the programs' newer libstdc++ replaces theirs.
    add_programs(root, [programs / name for name in PROGRAMS] + tools)
    add_utf16_converter(root)
    for name, program in SECOND_NAMES.items():
        (root / "usr/bin" / name).symlink_to(program)
    if (authorities := Path("/etc/ssl/certs/ca-certificates.crt")).exists():
        add_file(root, authorities)
        (root / "usr/lib/ssl").mkdir(parents=True)
        (root / "usr/lib/ssl/cert.pem").symlink_to(authorities)
    for folder in ("etc", "var/lib/banyan", "usr/share/doc/banyan"):
        (root / folder).mkdir(parents=True, exist_ok=True)
    shutil.copy(ROOT / "packaging/debian/copyright", root / "usr/share/doc/banyan")
    (root / "etc/passwd").write_text(f"banyan:x:{USER}:{USER}::/var/lib/banyan:/nonexistent\n")
    (root / "etc/group").write_text(f"banyan:x:{USER}:\n")


def tar_of(files: dict[str, bytes]) -> bytes:
    with io.BytesIO() as buffer:
        with tarfile.open(fileobj=buffer, mode="w") as archive:
            for name, data in files.items():
                entry = tarfile.TarInfo(name)
                entry.size = len(data)
                archive.addfile(entry, io.BytesIO(data))
        return buffer.getvalue()


def layer_of(root: Path) -> bytes:
    def as_installed(entry: tarfile.TarInfo) -> tarfile.TarInfo:
        entry.uid = entry.gid = USER if entry.name == "var/lib/banyan" else 0
        entry.uname = entry.gname = ""
        entry.mode = 0o755 if entry.mode & 0o100 else 0o644
        entry.mtime = 0
        return entry

    with io.BytesIO() as buffer:
        with tarfile.open(fileobj=buffer, mode="w") as archive:
            for path in sorted(root.iterdir()):
                archive.add(path, path.name, filter=as_installed)
        return buffer.getvalue()


def write_archive(root: Path, name: str, command: list[str], path: Path) -> None:
    """It also has the manifest.json that older versions of `docker load` look for."""
    files: dict[str, bytes] = {}

    def blob(kind: str, data: bytes) -> dict[str, object]:
        digest = hashlib.sha256(data).hexdigest()
        files[f"blobs/sha256/{digest}"] = data
        return {"mediaType": f"{OCI}.{kind}", "digest": f"sha256:{digest}", "size": len(data)}

    layer = layer_of(root)
    packed = blob("layer.v1.tar+gzip", gzip.compress(layer, compresslevel=1, mtime=0))
    configuration = blob("config.v1+json", json.dumps({
        "architecture": output_of("dpkg", "--print-architecture").strip(), "os": "linux",
        "config": {"User": f"{USER}:{USER}", "Env": ["PATH=/usr/bin"], "Cmd": command,
                   "WorkingDir": "/var/lib/banyan"},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(layer).hexdigest()}"]},
    }).encode())
    layer_path, configuration_path = files
    manifest = blob("manifest.v1+json", json.dumps({
        "schemaVersion": 2, "mediaType": f"{OCI}.manifest.v1+json", "config": configuration,
        "layers": [packed]}).encode())
    manifest["annotations"] = {"io.containerd.image.name": name,
                               "org.opencontainers.image.ref.name": name.rpartition(":")[2]}
    files["oci-layout"] = json.dumps({"imageLayoutVersion": "1.0.0"}).encode()
    files["index.json"] = json.dumps({"schemaVersion": 2, "manifests": [manifest]}).encode()
    files["manifest.json"] = json.dumps([{"Config": configuration_path, "RepoTags": [name],
                                          "Layers": [layer_path]}]).encode()
    path.write_bytes(tar_of(files))


def filled(file: str, words: dict[str, str]) -> str:
    """A file of packaging/kubernetes without its first line, and with its @WORDS@ replaced."""
    text = (SOURCES / file).read_text().partition("\n")[2]
    return re.sub(r"@([A-Z_]+)@", lambda match: words[match[1]], text)


def manifest_text(image: str) -> str:
    words = {"NAMESPACE": "banyan-system", "IMAGE": image, "DOMAIN": "cluster.local", "MANAGED": "",
             "ROLE": "ClusterRole", "REPLICAS": "1", "PULL_SECRETS": "[]"}
    namespace = {"apiVersion": "v1", "kind": "Namespace",
                 "metadata": {"name": words["NAMESPACE"],
                              "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}}
    return "---\n".join([(SOURCES / "resource.yaml").read_text(), json.dumps(namespace) + "\n",
                         filled("operator.yaml", words), filled("user-roles.yaml", words)])


def chart_files(image: str) -> dict[str, str]:
    """After `helm upgrade --reuse-values`, the values that an earlier chart lacked are absent."""
    words = {"NAMESPACE": "{{ .Release.Namespace }}", "IMAGE": "{{ .Values.image }}",
             "DOMAIN": "{{ .Values.clusterDomain }}",
             "MANAGED": "{{ if .Values.namespaced }}{{ .Release.Namespace }}{{ end }}",
             "ROLE": "{{ if not .Values.namespaced }}Cluster{{ end }}Role",
             "REPLICAS": "{{ .Values.replicas | default 1 }}",
             "PULL_SECRETS": "{{ .Values.imagePullSecrets | default list | toJson }}",
             "HOOK": "helm.sh/hook: pre-upgrade, "
                     "helm.sh/hook-delete-policy: 'before-hook-creation,hook-succeeded'"}

    def template(file: str) -> str:
        usual = "{requests: {cpu: 50m, memory: 64Mi}}"
        return filled(file, words).replace(
            usual, "{{ with .Values.resources }}{{ toJson . }}{{ else }}" + usual + " {{ end }}")

    def unless_namespaced(file: str) -> str:
        return f"{{{{ if not .Values.namespaced }}}}\n{template(file)}{{{{ end }}}}\n"
    return {"Chart.yaml": f"apiVersion: v2\nname: banyan-operator\nversion: {version()}\n"
                          "description: The operator of the Banyan data store\n",
            "values.yaml": filled("values.yaml", {"IMAGE": image}),
            "crds/resource.yaml": (SOURCES / "resource.yaml").read_text(),
            "templates/operator.yaml": template("operator.yaml"),
            "templates/user-roles.yaml": unless_namespaced("user-roles.yaml"),
            "templates/upgrade-hook.yaml": unless_namespaced("upgrade-hook.yaml")}


def make(programs: Path, folder: Path, name: str) -> list[Path]:
    """Returns the image, the file for kubectl, and the Helm chart."""
    paths = [folder / f"banyan-{end}" for end in ("image.tar", "operator.yaml", "operator.tgz")]
    archive, manifest, chart = paths
    folder.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as root:
        fill_root(Path(root), programs)
        write_archive(Path(root), name, ["banyan-server"], archive)
    manifest.write_text(manifest_text(name))
    files = {f"banyan-operator/{file}": text.encode() for file, text in chart_files(name).items()}
    chart.write_bytes(gzip.compress(tar_of(files), mtime=0))
    return paths
