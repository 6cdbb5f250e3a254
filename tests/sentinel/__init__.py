"""Sentinel groups and leases."""
