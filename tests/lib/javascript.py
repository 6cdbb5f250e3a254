"""The client scripts in tests/clients, with the packages from npm that they use."""
import shutil
from pathlib import Path

from devkit import npm

from .nodes import ROOT, Skip
from .own_network import on_the_machines_network

SCRIPTS = ROOT / "tests/clients"


def node_scripts(folder: Path) -> Path:
    """Where our scripts are, with exact versions of what their package.json names."""
    if not shutil.which("npm"):
        raise Skip("npm is not installed")
    if (scripts := folder / "scripts").exists():
        return scripts
    with on_the_machines_network():
        npm.install_clients()
    shutil.copytree(SCRIPTS, scripts)
    (scripts / "node_modules").symlink_to(npm.CLIENTS / "node_modules")
    return scripts
