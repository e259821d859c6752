# The JournalNode alone: no shell, no libc. `make docker-image` makes rootfs.tar beside this file (scripts/docker-image.sh):
# the static binary and links to it, the licences, /etc/passwd, /etc/hadoop/conf/hdfs-site.xml and the places for volumes. A tar, because it
# carries owners, modes and times alike for the classic builder and BuildKit, so that the same commit gives the same layer.
FROM scratch
ADD rootfs.tar /

ARG VERSION=devel
ARG REVISION=unknown
LABEL org.opencontainers.image.title="gojn JournalNode" \
      org.opencontainers.image.description="A JournalNode for HDFS: it takes the place of hdfs journalnode" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"

# Numbers, so that an orchestrator can see that it is not root; /etc/passwd calls it hdfs, group hadoop.
USER 8485:8485
ENV HADOOP_CONF_DIR=/etc/hadoop/conf
VOLUME /data
# RPC, and HTTP for /getJournal, /jmx and /health
EXPOSE 8485 8480

# After SIGTERM the node ends within 5 s, with code 143 as a JVM; the engine's 10 s before SIGKILL are enough.
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=6s --start-period=30s --retries=3 CMD ["/journalnode", "health", "--journals", "--timeout", "5s"]
ENTRYPOINT ["/journalnode"]
