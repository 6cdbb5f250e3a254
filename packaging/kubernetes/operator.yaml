# The operator and its permissions. ./dev package fills in the namespace and the image.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: banyan-operator
  namespace: @NAMESPACE@
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: banyan-operator
rules:
- {apiGroups: [banyan.example.org], resources: [banyans], verbs: [get, list]}
- {apiGroups: [banyan.example.org], resources: [banyans/status], verbs: [patch]}
- {apiGroups: [apps], resources: [statefulsets, deployments], verbs: [get, list, create, patch, delete]}
- {apiGroups: [batch], resources: [jobs], verbs: [get, list, create, patch, delete]}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, list, create, patch, delete]}
- {apiGroups: [""], resources: [services], verbs: [get, list, create, patch, delete]}
- {apiGroups: [""], resources: [configmaps], verbs: [get, list, create, patch]}
- {apiGroups: [""], resources: [secrets], verbs: [get, create, patch]}
- {apiGroups: [""], resources: [pods], verbs: [list, patch, delete]}
- {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, patch, delete]}
- {apiGroups: [""], resources: [events], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: banyan-operator
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: banyan-operator}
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
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: banyan-operator}
  template:
    metadata:
      labels: {app.kubernetes.io/name: banyan-operator}
    spec:
      serviceAccountName: banyan-operator
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: operator
        image: "@IMAGE@"
        command: [banyan-operator, --image, "@IMAGE@", --cluster-domain, "@DOMAIN@"]
        resources:
          requests: {cpu: 50m, memory: 64Mi}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
