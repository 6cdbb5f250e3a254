# A primary, two replicas and three Sentinels. A sudden failure can lose the last writes.
name: sessions
machines: [10.0.0.1, 10.0.0.2, 10.0.0.3]
memory: 1gb
proxies: 2
settings:
  maxmemory-policy: allkeys-lru
