# Only for the chart. Helm does not upgrade what is in crds/, so a Job does that before each upgrade.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: banyan-operator-upgrade
  annotations: {@HOOK@}
  namespace: @NAMESPACE@
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: banyan-operator-upgrade
  annotations: {@HOOK@}
rules:
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames: [banyans.banyan.example.org]
  verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: banyan-operator-upgrade
  annotations: {@HOOK@}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: banyan-operator-upgrade}
subjects:
- kind: ServiceAccount
  name: banyan-operator-upgrade
  namespace: @NAMESPACE@
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: banyan-operator-upgrade
  annotations: {@HOOK@}
  namespace: @NAMESPACE@
data:
  resource.yaml: {{ .Files.Get "crds/resource.yaml" | toJson }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: banyan-operator-upgrade
  annotations: {@HOOK@, helm.sh/hook-weight: "1"}
  namespace: @NAMESPACE@
spec:
  backoffLimit: 3
  template:
    spec:
      serviceAccountName: banyan-operator-upgrade
      imagePullSecrets: @PULL_SECRETS@
      restartPolicy: Never
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      volumes: [{name: definition, configMap: {name: banyan-operator-upgrade}}]
      containers:
      - name: upgrade
        image: "@IMAGE@"
        command: [banyan-operator, --apply-definition, /etc/banyan/resource.yaml]
        volumeMounts: [{name: definition, mountPath: /etc/banyan}]
        resources: {requests: {cpu: 50m, memory: 64Mi}}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
