# Three shards with three voters each. The cluster survives the loss of any one machine.
name: shop
mode: cluster
durability: quorum
shards: 3
machines: [10.0.0.1, 10.0.0.2, 10.0.0.3]
memory: 1gb
