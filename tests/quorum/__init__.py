"""Quorum mode: writes that a majority of voters confirms."""
