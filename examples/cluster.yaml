# Three shards with a replica each, and proxies that make them look like one server.
name: catalog
mode: cluster
shards: 3
copies: 2
machines: [10.0.0.1, 10.0.0.2, 10.0.0.3]
memory: 1gb
proxies: 2
