# The values of the Helm chart. ./dev package fills in the image.
# The image of the operator, and of the resources that name none.
image: @IMAGE@
# For the operator's own pod, as in [{name: registry}]. A resource has them under `pods`.
imagePullSecrets: []
# Also for the operator's own pod. Add limits if the namespace has a quota for them.
resources: {requests: {cpu: 50m, memory: 64Mi}}
clusterDomain: cluster.local
# One of them is the leader, and the others wait.
replicas: 1
# Manage only the namespace of the release, and create nothing outside it. An administrator must
# then apply crds/resource.yaml before each upgrade.
namespaced: false
