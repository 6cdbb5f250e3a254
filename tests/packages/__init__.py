"""Installation, and the Debian packages."""
