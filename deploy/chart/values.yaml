# Required: the image that you built from deploy/Dockerfile, with its tag.
image: ""
imagePullSecrets: []

# The number of nodes. Before you lower it, run `dt cluster remove` for the last nodes.
replicas: 3
# The number of nodes that create the cluster. Never change it after the install.
initialMembers: 3

# Choose TLS and logins at the install. Nodes that differ in them cannot connect, so a later change needs all pods
# to be deleted together.
tls:
  # Enables TLS on all ports. The Secret needs tls.crt, tls.key and ca.crt, as cert-manager writes them.
  # The certificate must cover *.RELEASE.NAMESPACE.svc and RELEASE-client.NAMESPACE.svc.
  secretName: ""

auth:
  # Enables logins. The Secret needs `users`, with lines from `dt auth secret`. The nodes log in to each other as the
  # user `node`, whose password is in the key `node.password`.
  secretName: ""
  # Also accept the tokens in the Secret's key `tokens`, with lines from `dt auth token`.
  tokens: false
  # The administrators, in addition to the nodes.
  admins: ["scram:admin"]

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

# Further server settings, which override the generated ones. For example: { log: { level: debug } }
config: {}

storage:
  size: 20Gi
  # Empty selects the default storage class.
  className: ""

resources:
  requests: { cpu: 500m, memory: 1Gi }
  # The memory budget for clients is an eighth of this limit.
  limits: { memory: 2Gi }

podAnnotations: {}
nodeSelector: {}
tolerations: []
