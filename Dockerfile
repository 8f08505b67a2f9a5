# The three images of docs/containers.md. packaging/internal/rootfs lists their files.
#
#   docker build -t helenus .
#   docker build -t helenus:cassandra --target cassandra .
#   docker build -t helenus:bitnami --target bitnami .
#
# The file uses nothing that only BuildKit has, so that older versions of Docker and buildah can build it.
ARG GO_IMAGE=golang:1.26-bookworm
ARG DEBIAN_IMAGE=debian:bookworm-slim

FROM $GO_IMAGE AS build
ENV CGO_ENABLED=0 GOFLAGS=-trimpath
WORKDIR /source
COPY . .
# Time zones are built in, because the small image has none.
RUN go build -pgo packaging/release.pgo -tags timetzdata -ldflags '-s -w' -o /tmp/helenus ./cmd/helenus && \
    go -C packaging run ./roots /tmp/helenus /tmp && \
    for kind in small cassandra bitnami; do mkdir -p /roots/$kind && tar -xpf /tmp/$kind.tar -C /roots/$kind || exit; done && \
    rm /tmp/helenus /tmp/*.tar

# The tools that scripts expect in both of the replaced images.
FROM $DEBIAN_IMAGE AS tools
RUN apt-get update && \
    DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends ca-certificates curl gosu iproute2 netcat-openbsd procps python3 wget && \
    rm -rf /var/lib/apt/lists/* && \
    ln -s /usr/sbin/gosu /usr/local/bin/gosu
LABEL org.opencontainers.image.title="Helenus" org.opencontainers.image.source="https://github.com/helenusdb/helenus"

FROM tools AS cassandra
RUN groupadd --system --gid 999 cassandra && useradd --system --gid 999 --uid 999 cassandra
COPY --from=build /roots/cassandra /
ENV PATH=/opt/cassandra/bin:$PATH CASSANDRA_HOME=/opt/cassandra CASSANDRA_CONF=/etc/cassandra CASSANDRA_VERSION=5.0.6
VOLUME /var/lib/cassandra
EXPOSE 7000 7001 7199 9042
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["cassandra", "-f"]

FROM tools AS bitnami
# In Bitnami's image, bash runs the steps of a derived image, and the init scripts that name no interpreter.
RUN ln -sf bash /bin/sh
COPY --from=build /roots/bitnami /
ENV PATH=/opt/bitnami/cassandra/bin:$PATH HOME=/ BITNAMI_APP_NAME=cassandra APP_VERSION=5.0.6
EXPOSE 7000 9042
USER 1001
ENTRYPOINT ["/opt/bitnami/scripts/cassandra/entrypoint.sh"]
CMD ["/opt/bitnami/scripts/cassandra/run.sh"]

# The last stage is the default. make release reads it too, in packaging/dockerfile.go.
FROM scratch AS small
COPY --from=build /roots/small /
ENV PATH=/opt/cassandra/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin CASSANDRA_HOME=/opt/cassandra CASSANDRA_CONF=/etc/cassandra
LABEL org.opencontainers.image.title="Helenus" org.opencontainers.image.source="https://github.com/helenusdb/helenus" \
    org.opencontainers.image.version="0.5.0" \
    org.opencontainers.image.licenses="Apache-2.0 AND GPL-2.0-only AND GPL-3.0-or-later AND LGPL-2.1-or-later"
# A user's own check inherits the start period, and cannot fail before that period has passed.
HEALTHCHECK --interval=5s --timeout=10s --retries=3 --start-period=5m CMD ["/ready-probe.sh"]
VOLUME /var/lib/cassandra
EXPOSE 7000 7001 7199 9042
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["cassandra", "-f"]
