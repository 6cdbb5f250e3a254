"""Cluster mode: gossip, failover and the movement of slots."""
