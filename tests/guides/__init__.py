"""The guides of the manual, whose commands are run from their pages."""
