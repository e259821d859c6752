# Defines the deb and rpm packages. scripts/package.sh runs nfpm in a copy of this directory, with gojn installed in
# usr/.
name: gojn # with Bigtop's package name, the next upgrade from its repository would restore the Java JournalNode
arch: ${ARCH}
version: ${VERSION}
version_schema: none
release: "1"
section: net
priority: optional
maintainer: The gojn authors
license: Apache-2.0
description: |-
  JournalNode for HDFS
  Takes the place of Hadoop's Java JournalNode, with the same configuration,
  ports and files on disk.
# The package shares no files with Bigtop's package and declares no relationship to it. Otherwise `dnf upgrade` would
# stop the Java JournalNode on all machines at the same time.

contents:
  - {src: usr/bin/*, dst: /usr/bin/}
  - {src: usr/share/man/man8/*, dst: /usr/share/man/man8/}
  - {src: usr/share/bash-completion/completions/*, dst: /usr/share/bash-completion/completions/}
  - {src: usr/share/fish/vendor_completions.d/*, dst: /usr/share/fish/vendor_completions.d/}
  - {src: usr/share/gojn, dst: /usr/share/gojn, type: tree}
  - {src: usr/share/doc/gojn, dst: /usr/share/doc/gojn, type: tree}
  - {src: needrestart.conf, dst: /etc/needrestart/conf.d/gojn.conf, type: config|noreplace, file_info: {mode: 0644}}

scripts:
  postinstall: postinstall.sh
  preremove: preremove.sh

rpm:
  buildhost: localhost
overrides:
  deb:
    depends: [passwd]
  rpm:
    depends: [/usr/sbin/useradd]
