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
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: Mode, type: string, jsonPath: .spec.mode}
    - {name: Serving, type: string, jsonPath: '.status.conditions[?(@.type=="Available")].status'}
    - {name: Redundant, type: string, jsonPath: '.status.conditions[?(@.type=="Redundant")].status'}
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
            - rule: "!has(self.shards) || (self.mode == 'cluster' ? self.shards >= 3 : self.shards == 1)"
              message: a cluster has three shards or more, and a group has one
            - rule: "self.durability != 'quorum' || (self.copies >= 3 && self.copies % 2 == 1)"
              message: "'durability: quorum' needs an odd number of copies, at least 3"
            - rule: has(self.tls) == has(oldSelf.tls)
              message: TLS cannot be turned on or off
            - rule: "has(self.groupName) ? has(oldSelf.groupName) && self.groupName == oldSelf.groupName : !has(oldSelf.groupName)"
              message: groupName cannot be changed
            - rule: "!has(self.start) || (has(oldSelf.start) && has(self.start.follow) == has(oldSelf.start.follow))"
              message: start is only for a new resource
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
              shards: {description: The number of shards of a cluster. The default is 3., type: integer, minimum: 1, maximum: 100}
              copies: {description: "The number of servers in each shard, including its primary.", type: integer, minimum: 1, maximum: 9, default: 3}
              proxies: {description: The number of proxies., type: integer, minimum: 0, maximum: 100}
              memory: {description: "The most data that each server may hold, such as 2Gi.", x-kubernetes-int-or-string: true}
              image: {description: The container image. The default is that of the operator., type: string}
              groupName: {description: The name by which clients ask the Sentinels. The default is NAME.NAMESPACE., type: string}
              paused: {description: The operator reports on a paused resource but changes nothing., type: boolean}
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
                  grace: {description: How long a replaced password is still accepted. The default is 1h., type: string}
              tls:
                type: object
                required: [secret]
                properties:
                  secret: {description: "A Secret with the keys tls.crt, tls.key and ca.crt.", type: string}
              storage:
                type: object
                properties:
                  size: {description: The size of the volume of each server. The default is 1Gi., type: string, pattern: '^[0-9]+([.][0-9]+)?[MGT]i?$'}
                  className: {description: The storage class of new StatefulSets., type: string}
              resources:
                description: The resources of each server. The default is derived from memory.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              pods:
                description: Additions to all pods.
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
                  terminationGracePeriodSeconds: {type: integer}
              backup:
                description: Full backups on a schedule, and every write between them.
                type: object
                required: [to]
                properties:
                  to: {description: "s3://bucket/prefix, or a folder on the claim.", type: string}
                  schedule: {description: The five fields of a crontab., type: string}
                  keep: {description: "For how long any time stays restorable, such as 14d.", type: string}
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
              conditions:
                type: array
                items:
                  type: object
                  properties:
                    type: {type: string}
                    status: {type: string}
                    reason: {type: string}
                    message: {type: string}
                    observedGeneration: {type: integer}
                    lastTransitionTime: {type: string, format: date-time}
