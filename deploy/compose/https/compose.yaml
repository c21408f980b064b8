# One node with HTTPS: docs/operating/containers.md.
#
#   echo DOMAIN=live.example.org >.env
#   docker compose up -d
#
# The name must lead to this machine, and port 80 must be open, or there is no certificate.
name: weir

services:
  weir:
    image: weir
    pull_policy: never
    environment:
      WEIR_SITE_URL: https://${DOMAIN:?write DOMAIN=live.example.org into the file .env}
      WEIR_ACME_NAMES: ${DOMAIN}
      # Empty: Let's Encrypt. Using an authority means accepting its terms.
      WEIR_ACME_URL: ${ACME_URL:-}
      WEIR_HTTPS_REDIRECT: "yes"
      WEIR_LISTEN_HTTPS: "*:8443"
      WEIR_LISTEN_RTMPS: "*:1936"
      WEIR_LISTEN_SRT: "*:1935"
      WEIR_LISTEN_WHIP: "*:1945"
      # The published ports, which the page shows to streamers.
      WEIR_SITE_RTMP: ":1935"
      WEIR_SITE_RTMPS: ":1936"
      WEIR_SITE_SRT: ":1935"
      # A backup into a bucket, if .env names one.
      BACKUP_TARGET:
      AWS_ACCESS_KEY_ID:
      AWS_SECRET_ACCESS_KEY:
      AWS_SESSION_TOKEN:
      AWS_REGION:
      AWS_ENDPOINT_URL:
    ports:
      - "80:8080"
      - "443:8443"
      - "1935:1935"
      - "1936:1936"
      - "1935:1935/udp"
      - "1945:1945"
      - "1945:1945/udp"
    volumes:
      - data:/var/lib/weir
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: [no-new-privileges]
    restart: unless-stopped
    stop_grace_period: 20s

volumes:
  data:
