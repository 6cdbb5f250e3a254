"""Primaries and their replicas."""
