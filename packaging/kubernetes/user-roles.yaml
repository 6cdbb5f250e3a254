# Kubernetes adds these rules to its own roles admin, edit and view.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: banyan-edit
  labels: {rbac.authorization.k8s.io/aggregate-to-edit: "true", rbac.authorization.k8s.io/aggregate-to-admin: "true"}
rules:
- {apiGroups: [banyan.example.org], resources: [banyans], verbs: [create, update, patch, delete, deletecollection]}
- {apiGroups: [banyan.example.org], resources: [banyans/scale], verbs: [update, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: banyan-view
  labels: {rbac.authorization.k8s.io/aggregate-to-view: "true"}
rules:
- {apiGroups: [banyan.example.org], resources: [banyans, banyans/status, banyans/scale], verbs: [get, list, watch]}
