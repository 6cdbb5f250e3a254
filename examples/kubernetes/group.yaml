# A primary, two replicas, three Sentinels and two proxies. Applications connect to the Service sessions.
apiVersion: banyan.example.org/v1
kind: Banyan
metadata:
  name: sessions
spec:
  memory: 256Mi
  proxies: 2
  settings:
    maxmemory-policy: allkeys-lru
