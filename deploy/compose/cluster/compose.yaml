# Three nodes on one machine, with TLS between them: docs/operating/containers.md.
#
#   docker compose up -d
#
# Viewers on other machines need this machine's name or address: echo SITE_HOST=192.0.2.7 >.env
name: weir-cluster

x-container: &container
  image: weir
  pull_policy: never
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: [no-new-privileges]

x-node: &node
  <<: *container
  depends_on:
    secrets:
      condition: service_completed_successfully
  # Proxies such as Traefik send viewers only to healthy containers.
  healthcheck:
    test: [CMD, weir, health, --viewers]
  restart: unless-stopped
  stop_grace_period: 20s

# rtmp=, whip= and public= are the published ports. The page moves to another node when one fails.
x-cluster: &cluster
  WEIR_CLUSTER_NODE: |
    n1 id=1 peer=n1:7101 broker=n1:7201 http=n1:8080 rtmp=${SITE_HOST:-localhost}:1935 whip=${SITE_HOST:-localhost}:1945 public=http://${SITE_HOST:-localhost}:8081
    n2 id=2 peer=n2:7101 broker=n2:7201 http=n2:8080 rtmp=${SITE_HOST:-localhost}:1936 whip=${SITE_HOST:-localhost}:1946 public=http://${SITE_HOST:-localhost}:8082
    n3 id=3 peer=n3:7101 broker=n3:7201 http=n3:8080 rtmp=${SITE_HOST:-localhost}:1937 whip=${SITE_HOST:-localhost}:1947 public=http://${SITE_HOST:-localhost}:8083

x-settings: &settings
  <<: *cluster
  WEIR_SITE_URL: http://${SITE_HOST:-localhost}:8081
  WEIR_LISTEN_WHIP: "*:1945"
  WEIR_MEDIA_ENCODE: on_demand
  WEIR_MEDIA_ENCODE_BUDGET: auto
  WEIR_ACCOUNTS_WATCH_HISTORY_DAYS: "180"
  # The address from which a proxy connects, if .env names one.
  WEIR_HTTP_TRUSTED_PROXIES:
  # With yes in .env, visitors get the site only through that proxy.
  WEIR_HTTP_PROXY_ONLY:
  WEIR_CLUSTER_SECRET_FILE: /etc/weir/secrets/cluster-secret
  WEIR_ACCOUNTS_KEY_FILE: /etc/weir/secrets/accounts-key
  WEIR_TLS_CA: /etc/weir/secrets/ca.pem

services:
  # Creates the secrets and certificates that are missing, and exits.
  secrets:
    <<: *container
    command: [secrets, /etc/weir/secrets]
    environment: *cluster
    healthcheck:
      disable: true
    volumes:
      - authority:/var/lib/weir
      - secrets:/etc/weir/secrets

  n1:
    <<: *node
    environment:
      <<: *settings
      WEIR_NODE_NAME: n1
      WEIR_TLS_CERT: /etc/weir/secrets/n1.pem
      WEIR_TLS_KEY: /etc/weir/secrets/n1.key
      # A backup into a bucket, if .env names one.
      BACKUP_TARGET:
      AWS_ACCESS_KEY_ID:
      AWS_SECRET_ACCESS_KEY:
      AWS_SESSION_TOKEN:
      AWS_REGION:
      AWS_ENDPOINT_URL:
    ports: ["8081:8080", "1935:1935", "1945:1945", "1945:1945/udp"]
    volumes:
      - n1:/var/lib/weir
      - secrets:/etc/weir/secrets:ro

  n2:
    <<: *node
    environment:
      <<: *settings
      WEIR_NODE_NAME: n2
      WEIR_TLS_CERT: /etc/weir/secrets/n2.pem
      WEIR_TLS_KEY: /etc/weir/secrets/n2.key
    ports: ["8082:8080", "1936:1935", "1946:1945", "1946:1945/udp"]
    volumes:
      - n2:/var/lib/weir
      - secrets:/etc/weir/secrets:ro

  n3:
    <<: *node
    environment:
      <<: *settings
      WEIR_NODE_NAME: n3
      WEIR_TLS_CERT: /etc/weir/secrets/n3.pem
      WEIR_TLS_KEY: /etc/weir/secrets/n3.key
    ports: ["8083:8080", "1937:1935", "1947:1945", "1947:1945/udp"]
    volumes:
      - n3:/var/lib/weir
      - secrets:/etc/weir/secrets:ro

volumes:
  authority:
  secrets:
  n1:
  n2:
  n3:
