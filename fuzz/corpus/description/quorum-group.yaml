# A group in which no failover loses an acknowledged write, with a user for the application.
name: orders
durability: quorum
machines:
  - {host: 10.0.0.1, zone: a}
  - {host: 10.0.0.2, zone: b}
  - {host: 10.0.0.3, zone: c}
memory: 1gb
users:
  app: "~orders:* &orders:* +@all -@dangerous +info +role"
