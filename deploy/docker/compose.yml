# Three nodes with certificates: `docker compose -f deploy/docker/compose.yml up --build`. Then, with the tool in a container:
#   docker compose -f deploy/docker/compose.yml run --rm tool cluster status
name: farthing

x-node: &node
  image: farthing
  restart: on-failure
  depends_on:
    setup: {condition: service_completed_successfully}
  healthcheck:
    test: ["CMD", "bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/4003 && printf 'GET /ready HTTP/1.0\\r\\n\\r\\n' >&3 && grep -q ' 200 ' <&3"]
    interval: 5s
    timeout: 2s
  ulimits: {nofile: 65536}
  stop_grace_period: 30s

x-environment: &environment
  FARTHING_NODE_DIR: /data/node
  FARTHING_NODE_CLUSTER_ID: &cluster 7d0f2c52-6b7a-4d57-9a70-3f3f0a1f7c11
  FARTHING_NODE_ADMIN_ADDRESS: 127.0.0.1:4003
  FARTHING_NODE_MEMBERS: 1=node-1:4001,node-1:4002;2=node-2:4001,node-2:4002;3=node-3:4001,node-3:4002

services:
  # Makes the authorities and everybody's certificates, once.
  setup:
    build: {context: ../.., dockerfile: deploy/docker/Dockerfile}
    image: farthing
    entrypoint: ["bash", "-euc"]
    command:
      - |
        # They are good for a year; nodes use new ones without a restart.
        [[ -e /setup/certs/client-admin ]] && exec farthing --dir /setup cert renew
        farthing --dir /setup cert init --cluster-id "$$CLUSTER_ID"
        for id in 1 2 3; do farthing --dir /setup cert node "$$id" --host "node-$$id"; done
        farthing --dir /setup cert client admin
    environment: {CLUSTER_ID: *cluster}
    volumes: ["setup:/setup"]
  node-1:
    <<: *node
    hostname: node-1
    environment:
      <<: *environment
      FARTHING_NODE_ID: 1
      FARTHING_NODE_CLIENT_ADDRESS: node-1:4001
      FARTHING_NODE_PEER_ADDRESS: node-1:4002
      FARTHING_NODE_CERTIFICATES: /setup/certs/node-1
    volumes: ["data-1:/data", "setup:/setup:ro"]
  node-2:
    <<: *node
    hostname: node-2
    environment:
      <<: *environment
      FARTHING_NODE_ID: 2
      FARTHING_NODE_CLIENT_ADDRESS: node-2:4001
      FARTHING_NODE_PEER_ADDRESS: node-2:4002
      FARTHING_NODE_CERTIFICATES: /setup/certs/node-2
    volumes: ["data-2:/data", "setup:/setup:ro"]
  node-3:
    <<: *node
    hostname: node-3
    environment:
      <<: *environment
      FARTHING_NODE_ID: 3
      FARTHING_NODE_CLIENT_ADDRESS: node-3:4001
      FARTHING_NODE_PEER_ADDRESS: node-3:4002
      FARTHING_NODE_CERTIFICATES: /setup/certs/node-3
    volumes: ["data-3:/data", "setup:/setup:ro"]
  tool:
    image: farthing
    profiles: [tool]
    entrypoint: ["farthing", "--endpoints", "node-1:4001,node-2:4001,node-3:4001", "--identity", "/setup/certs/client-admin"]
    volumes: ["setup:/setup:ro"]

volumes:
  setup:
  data-1:
  data-2:
  data-3:
