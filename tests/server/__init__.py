"""One server: its settings, clients, users, limits and threads."""
