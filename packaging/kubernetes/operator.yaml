# The operator and its permissions. ./dev package fills in the words between @ signs, for kubectl and for Helm.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: banyan-operator
  namespace: @NAMESPACE@
---
apiVersion: rbac.authorization.k8s.io/v1
kind: @ROLE@
metadata:
  name: banyan-operator
rules:
- {apiGroups: [banyan.example.org], resources: [banyans], verbs: [get, list, watch]}
- {apiGroups: [banyan.example.org], resources: [banyans/status], verbs: [patch]}
- {apiGroups: [apps], resources: [statefulsets, deployments], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [batch], resources: [jobs], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [""], resources: [services], verbs: [get, list, watch, create, patch, delete]}
# The operator deletes neither of these, but OpenShift demands that right of whoever sets their owner.
- {apiGroups: [""], resources: [configmaps, secrets], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [""], resources: [namespaces], verbs: [get]}
- {apiGroups: [""], resources: [pods], verbs: [list, watch, patch, delete]}
- {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, watch, patch, delete]}
- {apiGroups: [""], resources: [events], verbs: [list, create]}
- {apiGroups: [monitoring.coreos.com], resources: [podmonitors], verbs: [get, list, create, patch, delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: @ROLE@Binding
metadata:
  name: banyan-operator
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: @ROLE@, name: banyan-operator}
subjects:
- kind: ServiceAccount
  name: banyan-operator
  namespace: @NAMESPACE@
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: banyan-operator-election
  namespace: @NAMESPACE@
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [banyan-operator], verbs: [get, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: banyan-operator-election
  namespace: @NAMESPACE@
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: banyan-operator-election}
subjects:
- kind: ServiceAccount
  name: banyan-operator
  namespace: @NAMESPACE@
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: banyan-operator
  namespace: @NAMESPACE@
spec:
  replicas: @REPLICAS@
  # The operator of an earlier version takes no part in the election, so it must end first.
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: banyan-operator}
  template:
    metadata:
      labels: {app.kubernetes.io/name: banyan-operator}
    spec:
      serviceAccountName: banyan-operator
      imagePullSecrets: @PULL_SECRETS@
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: operator
        image: "@IMAGE@"
        command: [banyan-operator, --image, "@IMAGE@", --cluster-domain, "@DOMAIN@", --namespace, "@MANAGED@",
                  --lease, "@NAMESPACE@/banyan-operator", --metrics, "0.0.0.0:9121"]
        ports: [{name: metrics, containerPort: 9121}]
        livenessProbe: {httpGet: {path: /alive, port: metrics}, timeoutSeconds: 5, failureThreshold: 6}
        readinessProbe: {httpGet: {path: /health, port: metrics}, timeoutSeconds: 5}
        resources: {requests: {cpu: 50m, memory: 64Mi}}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
