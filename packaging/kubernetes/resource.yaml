# The kind Banyan. The operator checks the values further, and reports a mistake in the status.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: banyans.banyan.example.org
spec:
  group: banyan.example.org
  scope: Namespaced
  names: {kind: Banyan, plural: banyans, singular: banyan}
  versions:
  - name: v1
    served: true
    storage: true
    subresources:
      status: {}
      scale: {specReplicasPath: .spec.copies, statusReplicasPath: .status.copies, labelSelectorPath: .status.selector}
    additionalPrinterColumns:
    - {name: Mode, type: string, jsonPath: .spec.mode}
    - {name: Serving, type: string, jsonPath: '.status.conditions[?(@.type=="Available")].status'}
    - {name: Redundant, type: string, jsonPath: '.status.conditions[?(@.type=="Redundant")].status'}
    - {name: Primary, type: string, jsonPath: .status.primary, priority: 1}
    - {name: Version, type: string, jsonPath: .status.version, priority: 1}
    - {name: Backup, type: date, jsonPath: .status.lastBackup, priority: 1}
    - {name: Status, type: string, jsonPath: .status.message}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        description: A group or a cluster of Banyan servers.
        type: object
        required: [spec]
        x-kubernetes-validations:
        - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$')
          message: the name must begin with a letter, and have at most 40 letters, digits and dashes
        properties:
          metadata: {type: object}
          spec:
            type: object
            x-kubernetes-validations:
            - rule: >-
                !has(self.shards) || (type(self.shards) == string ? self.mode == 'cluster' :
                self.mode == 'cluster' ? self.shards >= 3 : self.shards == 1)
              message: a cluster has three shards or more, and a group has one
            - rule: "self.mode == 'cluster' || !has(self.balance) || self.balance == 'off'"
              message: only a cluster can be balanced
            - rule: "self.durability != 'quorum' || (self.copies >= 3 && self.copies % 2 == 1)"
              message: "'durability: quorum' needs an odd number of copies, at least 3"
            - rule: has(self.tls) == has(oldSelf.tls)
              message: TLS cannot be turned on or off
            - rule: "has(self.groupName) ? has(oldSelf.groupName) && self.groupName == oldSelf.groupName : !has(oldSelf.groupName)"
              message: groupName cannot be changed
            - rule: "!has(self.start) || (has(oldSelf.start) && has(self.start.follow) == has(oldSelf.start.follow))"
              message: start is only for a new resource
            - rule: "!has(self.start) || !has(self.start.follow) || (self.mode == 'group' && !has(self.start.restore))"
              message: only a group can follow another Redis, and only without a restore
            - rule: self.mode == 'group' || !has(self.groupName)
              message: a cluster has no Sentinels that would use groupName
            - rule: >-
                (has(self.storage) && has(self.storage.ephemeral) && self.storage.ephemeral) ==
                (has(oldSelf.storage) && has(oldSelf.storage.ephemeral) && oldSelf.storage.ephemeral)
              message: storage.ephemeral cannot be changed
            - rule: >-
                !(has(self.storage) && has(self.storage.ephemeral) && self.storage.ephemeral) ||
                (self.durability == 'async' && !(has(self.hibernate) && self.hibernate))
              message: "'durability: quorum' and hibernate need volumes"
            - rule: >-
                self.mode == 'group' || (has(self.proxies) && self.proxies > 0) || !has(self.services) ||
                !has(self.services.main) || !has(self.services.main.type) || self.services.main.type == 'ClusterIP'
              message: outside clients reach a cluster only through proxies
            - rule: "!has(self.requests) || !has(self.requests.backup) || has(self.backup)"
              message: requests.backup needs the key backup
            properties:
              mode:
                description: A group has one primary, and Sentinels. A cluster has several shards.
                type: string
                enum: [group, cluster]
                default: group
                x-kubernetes-validations: [{rule: self == oldSelf, message: the mode cannot be changed}]
              durability:
                description: With quorum, no failover loses an acknowledged write.
                type: string
                enum: [async, quorum]
                default: async
                x-kubernetes-validations: [{rule: self == oldSelf, message: the durability cannot be changed}]
              shards:
                description: "The number of shards of a cluster, or a range such as 3-6 for the balancer. The default is 3."
                x-kubernetes-int-or-string: true
                pattern: '^([3-9]|[1-9][0-9]|100)-([3-9]|[1-9][0-9]|100)$'
                minimum: 1
                maximum: 100
              balance: {description: "With load, slots move when the load stays uneven. With dry-run, the status only lists the moves.", type: string, enum: ["off", dry-run, load]}
              balanceAfter: {description: For how long a skew must last. The default is 3min., type: string}
              balanceBusy: {description: The percentage of its capacity below which a shard is left alone. The default is 20., type: integer, minimum: 0, maximum: 100}
              copies: {description: "The number of servers in each shard, including its primary. A group of one has no Sentinels.", type: integer, minimum: 1, maximum: 9, default: 3}
              proxies: {description: The number of proxies., type: integer, minimum: 0, maximum: 100}
              proxy:
                description: How the proxies of a cluster treat commands with keys in several slots.
                type: object
                properties:
                  pin: {description: Keep all keys on one shard under this hash tag., type: string, pattern: '^[a-zA-Z0-9][-_a-zA-Z0-9]*$'}
                  nonAtomic: {description: "Run some of these commands in parts, without atomicity.", type: boolean}
              memory:
                description: The most data that each server may hold, such as 1.5Gi.
                x-kubernetes-int-or-string: true
                pattern: '^([0-9 ]+([kKmMgG][iI]?[bB]?|[bB])?|[0-9]*[.]?[0-9]+([kMGT]|[KMGT]i|[eE][0-9]+))$'
                minimum: 1048576
              disk:
                description: The room on each volume for values that do not fit into the memory, such as 20Gi.
                x-kubernetes-int-or-string: true
                pattern: '^([0-9 ]+([kKmMgG][iI]?[bB]?|[bB])?|[0-9]*[.]?[0-9]+([kMGT]|[KMGT]i|[eE][0-9]+))$'
                minimum: 67108864
              image: {description: The container image. The default is that of the operator., type: string}
              groupName: {description: The name by which clients ask the Sentinels. The default is NAME.NAMESPACE., type: string}
              paused: {description: The operator reports on a paused resource but changes nothing., type: boolean}
              hibernate: {description: "Stop all pods, and keep the volumes.", type: boolean}
              requests:
                description: Each request is carried out once, when its value has changed.
                type: object
                properties:
                  restart: {description: Any text. All pods are replaced one by one., type: string}
                  backup: {description: Any text. A full backup is taken., type: string}
                  switchover: {description: The name of the pod that is to become a primary., type: string}
              allowEviction: {description: "Carry out a change that makes servers evict keys, refuse writes or lose their data.", type: boolean}
              settings:
                description: Settings of the servers by their names.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              users:
                description: The ACL rules of each user.
                type: object
                additionalProperties: {type: string}
              passwords:
                type: object
                properties:
                  secret: {description: "A Secret with the key password, and a key for each further user.", type: string}
                  grace: {description: How long a replaced password is still accepted. The default is 1h., type: string, pattern: &period '^([0-9]{1,7} ?([smhdwy]|mo|(sec|min|hr|wk|mon|yr|second|minute|hour|day|week|month|year)s?) ?)+$'}
              tls:
                type: object
                required: [secret]
                properties:
                  secret: {description: "A Secret with the keys tls.crt, tls.key and ca.crt.", type: string}
              storage:
                type: object
                properties:
                  size:
                    description: The size of the volume of each server. The default is four times memory plus 4.2 times disk, and at least 1Gi.
                    type: string
                    pattern: '^[0-9]+([.][0-9]+)?[MGT]i?$'
                  className: {description: The storage class of new claims., type: string}
                  ephemeral: {description: "Use no volumes, so that the keys of a server end with its pod.", type: boolean}
              resources: &resources
                description: Resource requests and limits. For a server, the default is derived from memory.
                type: object
                x-kubernetes-preserve-unknown-fields: true
                properties:
                  requests: &quantities
                    type: object
                    additionalProperties:
                      x-kubernetes-preserve-unknown-fields: true
                      pattern: '^[+]?([0-9]+[.]?[0-9]*|[.][0-9]+)([numkMGTPE]|[KMGTPE]i|[eE][-+]?[0-9]+)?$'
                  limits: *quantities
              pods: &pods
                description: Additions to the pods.
                type: object
                properties:
                  labels: {type: object, additionalProperties: {type: string}}
                  annotations: {type: object, additionalProperties: {type: string}}
                  nodeSelector: {type: object, additionalProperties: {type: string}}
                  affinity: {type: object, x-kubernetes-preserve-unknown-fields: true}
                  securityContext: {type: object, x-kubernetes-preserve-unknown-fields: true}
                  tolerations: {type: array, items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                  topologySpreadConstraints: {type: array, items: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                  imagePullSecrets: {type: array, items: {type: object, properties: {name: {type: string}}}}
                  priorityClassName: {type: string}
                  serviceAccountName: {type: string}
                  terminationGracePeriodSeconds: {type: integer}
              roles:
                description: What differs for the pods of one role.
                type: object
                properties:
                  servers: &role
                    type: object
                    properties: {resources: *resources, pods: *pods}
                  sentinels: *role
                  proxies: *role
                  backup: *role
              services:
                description: The Services NAME and NAME-read.
                type: object
                properties:
                  main: &service
                    type: object
                    properties:
                      type: {type: string, enum: [ClusterIP, NodePort, LoadBalancer]}
                      labels: {type: object, additionalProperties: {type: string}}
                      annotations: {type: object, additionalProperties: {type: string}}
                      nodePort: {type: integer, minimum: 1, maximum: 65535}
                      loadBalancerClass: {type: string}
                      loadBalancerSourceRanges: {type: array, items: {type: string}}
                      externalTrafficPolicy: {type: string, enum: [Cluster, Local]}
                  read: *service
              monitoring:
                type: object
                properties:
                  podMonitor: {description: Create a PodMonitor for the operator of Prometheus., type: boolean}
                  labels: {description: The labels of the PodMonitor., type: object, additionalProperties: {type: string}}
              backup:
                description: Full backups on a schedule, and every write between them.
                type: object
                required: [to]
                x-kubernetes-validations:
                - rule: self.to.startsWith('s3://') != has(self.claim)
                  message: "'to' is either s3://bucket/prefix, or a folder on a claim"
                properties:
                  to: {description: "s3://bucket/prefix, or a folder on the claim.", type: string}
                  schedule: {description: The five fields of a crontab., type: string}
                  keep:
                    description: For how long any time stays restorable, such as 14d or 6mo.
                    type: string
                    maxLength: 60
                    pattern: *period
                    x-kubernetes-validations:
                    - rule: "!self.matches('[0-9] ?m ?([0-9]|$)') || self.matches('[0-9] ?(h|hrs?|hours?) ?[0-9]+ ?m|[0-9] ?m ?[0-9]+ ?s')"
                      message: m is ambiguous here; write min for minutes, or mo for months
                  newSource: {description: Continue the backups in this destination although they were taken from other data., type: boolean}
                  claim: {type: string}
                  endpoint: {type: string}
                  region: {type: string}
                  secret: {description: A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY., type: string}
                  keySecret: {description: A Secret whose key named key encrypts the backups., type: string}
              start:
                description: Where the initial data come from.
                type: object
                properties:
                  restore:
                    type: object
                    required: [from]
                    x-kubernetes-validations:
                    - rule: self.from.startsWith('s3://') != has(self.claim)
                      message: "'from' is either s3://bucket/prefix, or a folder on a claim"
                    properties:
                      from: {description: "s3://bucket/prefix, or a folder on the claim.", type: string}
                      until: {description: "A time such as 2026-05-01T12:00:00Z. The default is the latest.", type: string}
                      claim: {type: string}
                      endpoint: {type: string}
                      region: {type: string}
                      secret: {type: string}
                      keySecret: {type: string}
                  follow:
                    type: object
                    required: [url]
                    properties:
                      url: {description: "The URL of a Redis, without its password.", type: string}
                      secret: {description: A Secret with the key password., type: string}
          status:
            type: object
            properties:
              observedGeneration: {type: integer}
              message: {type: string}
              started: {description: Whether the action in spec.start has been carried out or begun., type: boolean}
              following: {description: Whether a relay follows another Redis., type: boolean}
              podMonitor: {description: Whether there is a PodMonitor., type: boolean}
              primary: {description: "The pod of the primary. For a cluster, those of all shards, with commas.", type: string}
              version: {description: "The version of the servers. During an update there are two, with a comma.", type: string}
              lastBackup: {description: When the last verified full backup was begun., type: string, format: date-time}
              backupDestination: {description: The place of the backups that lastBackup and BackedUp are about., type: string}
              copies: {description: "The number of servers that answer, in the shard that has the fewest.", type: integer}
              shards: {description: The number of shards that is in effect., type: integer}
              balance: {description: "What the balancer is doing, and its last decisions.", type: object, x-kubernetes-preserve-unknown-fields: true}
              selector: {description: The labels of the pods of the servers., type: string}
              requests:
                description: The requests that were carried out.
                type: object
                properties: {backup: {type: string}, switchover: {type: string}}
              conditions:
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [type]
                  properties:
                    type: {type: string}
                    status: {type: string}
                    reason: {type: string}
                    message: {type: string}
                    observedGeneration: {type: integer}
                    lastTransitionTime: {type: string, format: date-time}
