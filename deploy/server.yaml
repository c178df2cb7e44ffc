# The default configuration of the container image: one node without TLS or logins, for trying dt.
# It starts only with DT_INSECURE=1. Mount your own file at /etc/dt/server.yaml.
cluster:
  id: dt
  members:
    - { id: 1, host: 127.0.0.1, port: 7001 }
node: { id: 1 }
dataDir: /var/lib/dt
listen: { host: 0.0.0.0, port: 7001 }
http:
  listen: { host: 0.0.0.0, port: 9101 }
  console: true
  allowedHosts: [dt]
