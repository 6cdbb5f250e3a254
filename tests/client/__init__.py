"""The client library, and the promises that it shares with the proxy."""
