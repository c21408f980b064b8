# Weir's container image: docs/operating/containers.md.
#
#   docker build -f Containerfile -t weir .
#
# `./dev image` runs the same two steps without a base image: it prepares the files on the machine
# itself, and then builds the last stage of this file.
ARG BASE=docker.io/library/debian:13-slim

FROM $BASE AS build
COPY . /src
RUN apt-get update -q && /src/dev image --files /image

FROM scratch
COPY --from=build /image/root/ /
COPY --from=build --chown=10001:0 /image/writable/var-lib/ /var/lib/
COPY --from=build --chown=10001:0 /image/writable/etc-weir/ /etc/weir/
ENV PATH=/usr/local/bin:/usr/bin:/bin \
    WEIR_CONFIG=/var/lib/weir/config/weir.conf
LABEL org.opencontainers.image.title="Weir" \
      org.opencontainers.image.version="0.6.0" \
      org.opencontainers.image.description="Live streaming platform"
USER 10001:10001
VOLUME /var/lib/weir
WORKDIR /var/lib/weir
EXPOSE 8080/tcp 1935/tcp 1945/tcp 1945/udp
HEALTHCHECK --interval=10s --timeout=10s --start-period=60s CMD ["weir", "health"]
STOPSIGNAL SIGTERM
ENTRYPOINT ["tini", "--", "weir-entrypoint"]
CMD ["node"]
