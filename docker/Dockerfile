# The JournalNode image, without a shell or libc. `make docker-image` (scripts/docker-rootfs.sh) creates rootfs.tar,
# which contains the static binary and links to it, the licences, /etc/passwd, /etc/hadoop/conf/hdfs-site.xml and the
# mount points for volumes. A tar archive preserves owners, modes and times with both the classic builder and BuildKit,
# which makes the layer reproducible.
FROM scratch
ADD rootfs.tar /

ARG VERSION=devel
ARG REVISION=unknown
LABEL org.opencontainers.image.title="gojn JournalNode" \
      org.opencontainers.image.description="A JournalNode for HDFS: it takes the place of hdfs journalnode" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"

# This is hdfs:hadoop. The IDs are numeric so that an orchestrator can verify that the user is not root.
USER 8485:8485
ENV HADOOP_CONF_DIR=/etc/hadoop/conf
VOLUME /data
# 8485 is the RPC port. 8480 is the HTTP port, which serves /getJournal, /jmx and /health.
EXPOSE 8485 8480

# The node exits within 5 s of SIGTERM, with code 143 like a JVM, so the default grace period of 10 s is enough.
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=6s --start-period=30s --retries=3 CMD ["/journalnode", "health", "--journals", "--timeout", "5s"]
ENTRYPOINT ["/journalnode"]
