# See docs/operate/kubernetes.md. `nodes` cannot change after the installation; for `storage` and `backup.size`, see
# "Volumes" in docs/operate/kubernetes.md.

# 1 or 3.
nodes: 3

image:
  # Required: where you pushed the result of `make image`.
  repository: ''
  # Empty: the chart's version.
  tag: ''
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Variables of docs/reference/settings.md, such as `ROLLCALL_BRAND: Example`. If you set ROLLCALL_WATCHERS, include the
# addresses of the kubelets, or the probes fail.
settings: {}

# Names of your own Secrets. The chart generates the first two if they are empty.
existingSecrets:
  # The administrator's token, under the key `token`.
  token: ''
  # `ca.crt` and `ca.key` of `rollcallctl tls init --cluster NAME`, with the name that `cluster` describes.
  authority: ''
  # More variables, such as a ROLLCALL_WEBHOOK_PROXY with a password.
  settings: ''
  # Files that settings name, such as ROLLCALL_WEBHOOK_CA. They appear in /etc/rollcall/files.
  files: ''
  # The key of a Google service account, under the key `key.json`. It switches Google Workspace on.
  google: ''

# Each node's volume. An empty class is the cluster's default.
storage:
  size: 10Gi
  className: ''

# Each node keeps its daily backups on its own volume, unless `size` or `existingClaim` gives them another.
# `ROLLCALL_BACKUP_DIR: ''` in `settings` switches them off.
backup:
  # A second volume for each node.
  size: ''
  className: ''
  # One claim for all nodes; three need ReadWriteMany.
  existingClaim: ''

service:
  # ClientIP keeps each client address at one pod, so that a page loads from one release during an upgrade.
  # None spreads a client's connections over all pods.
  sessionAffinity: ClientIP

ingress:
  # A host switches the Ingress on, and makes https://HOST the default of ROLLCALL_PUBLIC_URL.
  host: ''
  className: ''
  tlsSecret: ''
  annotations: {}

# true: the pods mount their volumes and start nothing, for a restore.
maintenance: false
# The name of the Raft cluster. Change it only for a restore. Empty: the name of the StatefulSet.
cluster: ''

# An upgrade is refused if it would take the majority. The number of a revision allows that one, and true allows all.
skipUpgradeCheck: false
# How long the nodes get to learn a replaced pod's address. It must exceed the time for which the cluster's DNS caches.
settleSeconds: 35

# Customers' CSV files. A pod may need 512 MiB for each file that it reads, and the buffer, beyond the memory of its node.
files:
  # How many files a pod reads at a time, beside one small file. Empty: one for each worker, which makes 2.
  readers: ''
  # The memory in which nginx holds files, of up to 16 MiB each, until they are answered.
  buffer: 256Mi

# A node holds all users in memory: see docs/reference/performance.md. A limit covers the node, Redis, the workers and `files`
# together, and Kubernetes ends the whole container at it. A scheduled backup is checked as a stream, and needs no second copy.
resources:
  requests: {cpu: 100m, memory: 256Mi}

# Set the ids to null where the platform assigns them. A volume stays with its first user.
podSecurityContext:
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  runAsNonRoot: true
  seccompProfile: {type: RuntimeDefault}

podAnnotations: {}
nodeSelector: {}
tolerations: []
# Empty: the pods prefer different machines.
affinity: {}
