"""Certificates for servers and clients under test, made by the openssl command."""
import ssl
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path

# openssl makes each certificate an authority, and Python 3.13 refuses those without this extension.
USAGE = "keyUsage=critical,digitalSignature,keyEncipherment,keyCertSign"
DAYS = 365


class Certificates:
    """An authority and what it has signed, as files <name>.crt and <name>.key of a folder."""

    def __init__(self, folder: Path, key: str = "ec"):
        self.folder, self.key = folder, key
        folder.mkdir(parents=True)
        self._write("authority", f"authority {folder.name}", "-addext", USAGE)
        self.make("server", "server")

    def make(self, name: str, common_name: str, uri: str = "https://none",
             hosts: Sequence[str] = (), days: int = DAYS) -> None:
        """Files of that name are replaced. Hosts are written as DNS:name or IP:address."""
        names = ",".join([f"URI:{uri}", *hosts])
        self._write(name, common_name, "-CA", self.path("authority.crt"),
                    "-CAkey", self.path("authority.key"), "-addext", f"subjectAltName={names}",
                    "-addext", USAGE, days=days)

    def make_ending(self, name: str, end: float) -> None:
        """As make(), for a certificate of 127.0.0.1 that is valid until this Unix time."""
        (self.folder / "index").write_text("")
        (self.folder / "ca.cnf").write_text(
            "[ca]\ndefault_ca=own\n[own]\ndatabase=index\nnew_certs_dir=.\nrand_serial=yes\n"
            "serial=serial\ndefault_md=sha256\ncopy_extensions=copy\npolicy=names\n"
            "[names]\ncommonName=supplied\n")
        for words in (["req", "-newkey", "rsa", "-noenc", "-subj", f"/CN={name}",
                       "-addext", "subjectAltName=IP:127.0.0.1",
                       "-keyout", f"{name}.key", "-out", "request"],
                      ["ca", "-batch", "-notext", "-config", "ca.cnf", "-cert", "authority.crt",
                       "-keyfile", "authority.key", "-in", "request", "-out", f"{name}.crt",
                       "-enddate", time.strftime("%y%m%d%H%M%SZ", time.gmtime(end))]):
            subprocess.run(["openssl", *words], cwd=self.folder, check=True, capture_output=True)

    def path(self, file: str) -> str:
        return str(self.folder / file)

    def settings(self, name: str = "server") -> dict[str, str]:
        return {"tls_cert_file": self.path(f"{name}.crt"), "tls_key_file": self.path(f"{name}.key"),
                "tls_ca_cert_file": self.path("authority.crt")}

    def options(self, port: int) -> list[str]:
        """Of a server that uses nothing but TLS."""
        named = {"port": "0", "tls_port": str(port), "tls_replication": "yes", "tls_cluster": "yes",
                 **self.settings()}
        return [word for name, value in named.items()
                for word in ("--" + name.replace("_", "-"), value)]

    def context(self, name: str | None = "server") -> ssl.SSLContext:
        """Of a client that shows this certificate, or none."""
        made = ssl.create_default_context(cafile=self.path("authority.crt"))
        made.check_hostname = False
        made.verify_flags |= ssl.VERIFY_X509_STRICT  # as Python 3.13 does
        if name:
            made.load_cert_chain(self.path(f"{name}.crt"), self.path(f"{name}.key"))
        return made

    def _write(self, name: str, common_name: str, *more: str, days: int = DAYS) -> None:
        curve = ["-pkeyopt", "ec_paramgen_curve:prime256v1"] if self.key == "ec" else []
        subprocess.run(["openssl", "req", "-x509", "-newkey", self.key, *curve, "-noenc",
                        "-days", str(days), "-subj", f"/CN={common_name}",
                        "-keyout", self.path(f"{name}.key"), "-out", self.path(f"{name}.crt"),
                        *more], check=True, capture_output=True)
