"""Banyan beside the servers, clients and applications of others."""
