# Three nodes without TLS or logins: docker compose --file deploy/compose.yaml up --wait
name: dt

x-node: &node
  build: { context: .., dockerfile: deploy/Dockerfile }
  restart: unless-stopped
  # Longer than stop.timeoutMs, so that the node can transfer leadership.
  stop_grace_period: 20s
  configs:
    - { source: server, target: /etc/dt/server.yaml }
  healthcheck:
    test:
      - CMD
      - node
      - --eval
      - fetch("http://127.0.0.1:9101/readyz").then(({ ok }) => (process.exitCode = Number(!ok)))
    interval: 5s
    start_period: 1m

services:
  dt-1:
    <<: *node
    environment: { DT_NODE_ID: "1", DT_INSECURE: "1" }
    ports: ["127.0.0.1:7001:7001", "127.0.0.1:9101:9101"]
    volumes: ["data-1:/var/lib/dt"]
  dt-2:
    <<: *node
    environment: { DT_NODE_ID: "2", DT_INSECURE: "1" }
    ports: ["127.0.0.1:7002:7001", "127.0.0.1:9102:9101"]
    volumes: ["data-2:/var/lib/dt"]
  dt-3:
    <<: *node
    environment: { DT_NODE_ID: "3", DT_INSECURE: "1" }
    ports: ["127.0.0.1:7003:7001", "127.0.0.1:9103:9101"]
    volumes: ["data-3:/var/lib/dt"]

volumes:
  data-1:
  data-2:
  data-3:

configs:
  server:
    content: |
      cluster:
        id: dt
        members:
          - { id: 1, host: dt-1, port: 7001 }
          - { id: 2, host: dt-2, port: 7001 }
          - { id: 3, host: dt-3, port: 7001 }
      dataDir: /var/lib/dt
      listen: { host: 0.0.0.0, port: 7001 }
      http:
        listen: { host: 0.0.0.0, port: 9101 }
        console: true
