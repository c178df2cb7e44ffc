# Required: the image that you built from deploy/Dockerfile, with its tag.
image: ""
imagePullSecrets: []

# The label app.kubernetes.io/name. Default: dt.
nameOverride: ""
# NAME, with which the names of all objects start. Default: the release's name. Never change it after the install.
fullnameOverride: ""
# The domain in which the pods find each other. Default: NAME.NAMESPACE.svc. Never change it after the install.
domain: ""
# Replaces the labels that select the pods. Never change it after the install.
selectorLabels: {}
# Further labels for all objects and pods, and for the nodes' pods only.
commonLabels: {}
podLabels: {}

# The number of nodes. Before you lower it, run `dt cluster remove` for the last nodes.
# If you raise it again, those pods set their old data aside and join as new nodes.
replicas: 3
# The number of nodes that create the cluster. Never change it after the install.
initialMembers: 3
# Runs the pods with their volumes but without dt, for `dt backup restore` and `dt log`. It also suspends backups.
# Delete all pods after each change, because a rolling update waits for a quorum.
maintenance: false

# Choose TLS and logins at the install. Nodes that differ in them cannot connect, so a later change needs all pods
# to be deleted together.
tls:
  # Enables TLS on all ports. The Secret needs tls.crt, tls.key and ca.crt, as cert-manager writes them.
  # The certificate must cover *.NAME.NAMESPACE.svc, NAME-client.NAMESPACE.svc and NAME-all.NAMESPACE.svc.
  # A pod with an empty volume looks for its cluster at the last name, and waits if it cannot verify that name.
  secretName: ""

auth:
  # Required unless `insecure` is set. The Secret needs `users`, with lines from `dt auth secret`. The nodes log in to
  # each other as the user `node`, whose password is in the key `node.password`.
  secretName: ""
  # Also accept the tokens in the Secret's key `tokens`, with lines from `dt auth token`.
  tokens: false
  # The administrators, in addition to the nodes.
  admins: ["scram:admin"]

# Runs without logins. Every pod that reaches the nodes can then read and change all data.
insecure: false

zones:
  # The pod label that names the zone. Kubernetes 1.35 and later copy this one from the host.
  label: topology.kubernetes.io/zone
  # Leave a pod pending rather than spread unevenly. Every host then needs the label.
  required: false

http:
  # Serve keys and releases over HTTP.
  api: true
  # Serve the web console, which includes the API.
  console: false
  # Host names in addition to those of the services, such as that of an ingress.
  allowedHosts: []

# The Service NAME-client.
service:
  type: ClusterIP
  annotations: {}

# Ports for the clients of etcd and Kafka. They connect to single pods, so they must run in the Kubernetes cluster.
etcd: { enabled: false, port: 2379 }
kafka: { enabled: false, port: 9092 }

# Further server settings, which override the generated ones. For example: { log: { level: debug } }
config: {}

storage:
  size: 20Gi
  # Empty selects the default storage class.
  className: ""
  # Delete deletes the volume of a pod that is scaled away. Scaling to 0 then deletes all data.
  whenScaled: Retain

resources:
  requests: { cpu: 500m, memory: 1Gi }
  # The memory budget for clients is an eighth of this limit.
  limits: { memory: 2Gi }

podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
# Further environment variables of the nodes, such as { name: TZ, value: UTC }.
env: []

# dt does not call the Kubernetes API, so no token is mounted.
serviceAccount:
  create: false
  # Default: NAME if it is created, and otherwise the namespace's default account.
  name: ""
  annotations: {}

# On OpenShift, set runAsUser and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }

# Requires the Prometheus Operator.
serviceMonitor:
  enabled: false
  labels: {}
  interval: 30s
  # Required with logins: a Secret with the keys `username` and `password` of any dt user.
  secretName: ""

# A CronJob that saves and verifies backups.
backup:
  enabled: false
  schedule: "0 3 * * *"
  # Required: an existing PersistentVolumeClaim for the files.
  claimName: ""
  # The topics whose messages and jobs are included, separated by commas, or `all`, or `none`.
  messages: all
  # Older files are deleted after a successful backup.
  keepDays: 14
  resources:
    requests: { cpu: 100m, memory: 256Mi }
