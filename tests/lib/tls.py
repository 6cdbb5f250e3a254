"""Certificates for servers and clients under test, made by the openssl command."""
import ssl
import subprocess
from collections.abc import Sequence
from pathlib import Path

# openssl makes each certificate an authority, and Python 3.13 refuses those without this extension.
USAGE = "keyUsage=critical,digitalSignature,keyEncipherment,keyCertSign"


class Certificates:
    """An authority and what it has signed, as files <name>.crt and <name>.key of a folder."""

    def __init__(self, folder: Path, key: str = "ec"):
        self.folder, self.key = folder, key
        folder.mkdir(parents=True)
        self._write("authority", f"authority {folder.name}", "-addext", USAGE)
        self.make("server", "server")

    def make(self, name: str, common_name: str, uri: str = "https://none",
             hosts: Sequence[str] = ()) -> None:
        """Files of that name are replaced. Hosts are written as DNS:name or IP:address."""
        names = ",".join([f"URI:{uri}", *hosts])
        self._write(name, common_name, "-CA", self.path("authority.crt"),
                    "-CAkey", self.path("authority.key"), "-addext", f"subjectAltName={names}",
                    "-addext", USAGE)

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

    def _write(self, name: str, common_name: str, *more: str) -> None:
        curve = ["-pkeyopt", "ec_paramgen_curve:prime256v1"] if self.key == "ec" else []
        subprocess.run(["openssl", "req", "-x509", "-newkey", self.key, *curve, "-noenc",
                        "-days", "2", "-subj", f"/CN={common_name}",
                        "-keyout", self.path(f"{name}.key"), "-out", self.path(f"{name}.crt"),
                        *more], check=True, capture_output=True)
