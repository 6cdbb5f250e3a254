# Three shards with three voters each, and two proxies. Applications connect to the Service shop.
apiVersion: banyan.example.org/v1
kind: Banyan
metadata:
  name: shop
spec:
  mode: cluster
  durability: quorum
  shards: 3
  memory: 256Mi
  storage: {size: 2Gi}
  proxies: 2
