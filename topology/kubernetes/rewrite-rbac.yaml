# What `claviger kubernetes rewrite --resource secrets --resource configmaps` needs in a cluster.
# The account can read and change every Secret, so delete it after the rewrite.
apiVersion: v1
kind: ServiceAccount
metadata: {name: claviger-rewrite, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: claviger-rewrite}
rules:
  # List the resources of your EncryptionConfiguration.
  - apiGroups: [""]
    resources: [secrets, configmaps]
    verbs: [get, list, patch]
  # These show what a write could change. Without them, the command reads and compares whole Secrets.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations, mutatingadmissionpolicies]
    verbs: [list]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [get]
  - apiGroups: [apiregistration.k8s.io]
    resources: [apiservices]
    verbs: [get]
  # The rest finds the API servers, and asks them which key version they use.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [list]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    resourceNames: [kubernetes]
    verbs: [get]
  - nonResourceURLs: [/metrics, /readyz]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: claviger-rewrite}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: claviger-rewrite}
subjects:
  - {kind: ServiceAccount, name: claviger-rewrite, namespace: kube-system}
