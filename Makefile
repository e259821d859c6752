# gojn. `make` alone lists the targets.
SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help

export CGO_ENABLED := 0

VERSION      ?= $(shell ./scripts/version.sh)
LDFLAGS      := -s -w -X main.version=$(VERSION)
GOLANGCI     := github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.15.0
GOVULNCHECK  := golang.org/x/vuln/cmd/govulncheck@v1.8.0
export NFPM  := github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.48.0
RELEASED     := 36cef15aa5ebcc9ba526a5d238b209373d85395b 4046bf5d9802e8c05c119afd55f54b30796edcd2# their exported APIs must go on compiling
FUZZTIME     ?= 30s
ROUNDS       ?= 1
CRASH        ?= .
TESTS        ?= .
SIDE_BY_SIDE ?= 4# compat scenarios at a time: they wait more than they compute
DATA         ?= $(CURDIR)/data
BIN          := bin/journalnode
PREFIX       ?= /usr/local
ARCHES       ?= amd64 arm64
DEBIAN       ?= bookworm

IMAGE        ?= gojn/journalnode
RELEASE      ?= 3.4.2
COMPOSE       = $$(docker compose version >/dev/null 2>&1 && echo docker compose || echo docker-compose) \
  -f docker/compose.yaml

.PHONY: docker-image docker-prepare docker-up docker-down docker-test
.PHONY: install package package-test kubernetes-test fresh-machine-test
.PHONY: hadoop-suites hadoop-suites-ci long-compat long-install long-rest
.PHONY: help build run test test-unit test-race crash crash-long kill-long compat lint fmt vet api vuln generate verify-generate tidy-check fuzz bench bench-java long soak demo systemd-test clean

help: ## list the targets
	@echo 'Times are those of two cores with warm caches.'
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 20

build: ## build the binary, bin/journalnode
	go build -trimpath -ldflags '$(LDFLAGS)' -o $(BIN) ./cmd/journalnode

# Only if a source is newer: after `make build`, `sudo make install` needs no Go.
$(BIN): go.mod go.sum $(shell find cmd hadooprpc internal jnserver qjournalpb servlet storage syncer -name testdata -prune -o -type f -print)
	$(MAKE) build

install: $(BIN) ## install the binary, the unit, the manual and the files for Hadoop's scripts (PREFIX=/usr/local, DESTDIR=)
	./scripts/install.sh '$(DESTDIR)' '$(PREFIX)'

package: build ## deb, rpm and tarball with checksums, into dist/ (1 min; ARCHES='amd64 arm64', VERSION=)
	./scripts/package.sh '$(VERSION)' '$(LDFLAGS)' $(ARCHES)

run: build ## build and start a JournalNode for this machine alone: data under ./data, RPC 127.0.0.1:8485, HTTP 127.0.0.1:8480
	@mkdir -p '$(DATA)'
	./$(BIN) --print-client-config -D dfs.journalnode.edits.dir='$(DATA)' -D dfs.journalnode.rpc-address=127.0.0.1:8485 \
	  -D dfs.journalnode.http-address=127.0.0.1:8480 || [ $$? -gt 128 ] # stopped by a signal

test: test-unit compat ## the unit tests, and those against real Hadoop (20 min; COMPAT=required: none may be skipped because something is missing)

test-unit: ## the tests that need only Go (2 min)
	go test $$(go list ./... | grep -v -e /compat-tests -e /crash-tests)
	cd internal/tools && go test ./...

test-race: ## the same under the race detector (4 min; needs a C compiler)
	CGO_ENABLED=1 go test -race $$(go list ./... | grep -v -e /compat-tests -e /crash-tests)

crash: ## power cuts, failing and hanging disks, each sync taken away (2 min; CRASH=regexp)
	go test -v -timeout 20m -run '$(CRASH)' ./crash-tests | grep -vE '^=== |^ +--- PASS'

crash-long: ## histories, power cuts and faults, seed after seed, until one fails or Ctrl-C (SEED=n: from there on)
	@go test -c -o bin/crash-tests ./crash-tests
	@seed=$${SEED:-1}; while true; do \
	  (cd crash-tests && ../bin/crash-tests -test.run '^(TestRandomHistories|TestPowerCutAtEachOperation|TestEachFault)$$' \
	    -test.v -test.timeout 0 -crash.seed=$$seed -crash.histories=1000 | grep -vE '^=== |^ +--- PASS') || exit 1; \
	  seed=$$((seed + 1000)); done

kill-long: build ## kill -9 of nodes under Hadoop's client, all releases, seed after seed until one fails or Ctrl-C (SEED=n: from there on)
	@go test -c -o bin/kill-tests ./compat-tests
	@export TMPDIR=$$(mktemp -d); trap 'rm -rf "$$TMPDIR"' EXIT; seed=$${SEED:-1}; while true; do \
	  (cd compat-tests && COMPAT=required COMPAT_LONG=1 GOJN_JOURNALNODE=../bin/journalnode \
	    ../bin/kill-tests -test.run '^TestKill_' -test.v -test.timeout 0 -test.parallel 4 -kill.seed=$$seed \
	    -kill.rounds=200 | grep --line-buffered -vE '^=== ') || exit 1; \
	  seed=$$((seed + 1)); done

compat: build ## the tests against real Hadoop processes (15 min; need a JDK 17 and Maven)
	@for tool in java javac mvn; do command -v $$tool >/dev/null || \
	  echo "SKIPPED, as there is no $$tool: the tests against real Hadoop (they need a JDK 17 and Maven)"; done
	go test -timeout 60m -parallel $(SIDE_BY_SIDE) ./compat-tests/...

SUITES = go build -buildvcs=false -o bin/hadoop-suites ./compat-tests/suites && bin/hadoop-suites -side-by-side $(SIDE_BY_SIDE)
hadoop-suites: ## Hadoop's own tests over our binary (20 min; root, JDK 17, Maven; RELEASE=, CLASSES=regexp, CORE=1, NEGATIVE=too|only: planted faults, CONTROL=1: Java's node, 1 h)
	@$(SUITES) $(if $(filter file,$(origin RELEASE)),,-release '$(RELEASE)') $(if $(CLASSES),-classes '$(CLASSES)') $(if $(CORE),-core) \
	  $(if $(CONTROL),-java) $(if $(NEGATIVE),-faults '$(NEGATIVE)')

hadoop-suites-ci: ## the part of it that fits into CI: the core classes of 3.4.2 and 2.7.7, and planted faults (4 min)
	@$(SUITES) -release 3.4.2,2.7.7 -core -faults too -dir .cache/hadoop-suites

lint: ## golangci-lint, pinned (2 min)
	go run $(GOLANGCI) run ./...
	cd packaging/helm/test && go run $(GOLANGCI) run ./...

fmt: ## fail if gofmt would change a file
	@out=$$(gofmt -l $$(git ls-files '*.go')); if [ -n "$$out" ]; then echo "gofmt would change:"; echo "$$out"; exit 1; fi

vet: ## go vet
	go vet ./...
	cd packaging/helm/test && go vet ./...

api: ## fail if code written against the exported API of a release does not compile (20 s)
	@for commit in $(RELEASED); do go run -C internal/tools ./apicheck $$commit; done

vuln: ## govulncheck, pinned; skipped with the reason where its database cannot be reached (1 min)
	@./scripts/vuln.sh $(GOVULNCHECK)

generate: ## write the generated files again: protobuf messages, tables and pages of docs (10 s)
	go generate ./...

verify-generate: generate ## fail if the generated code differs from what is committed
	@changed=$$(git status --porcelain -- '*.pb.go' docs); \
	  if [ -n "$$changed" ]; then echo "make generate changes files:"; echo "$$changed"; exit 1; fi

tidy-check: ## fail if go.mod is not tidy
	go mod tidy -diff
	cd internal/tools && go mod tidy -diff
	cd packaging/helm/test && go mod tidy -diff

fuzz: ## run every fuzz target for FUZZTIME (30s) each
	@./scripts/fuzz.sh '$(FUZZTIME)'

bench: ## the benchmarks
	go test -run '^$$' -bench . -benchmem $$(go list ./... | grep -v /compat-tests)

bench-java: ## ours beside Java's node, and under NameNodes, into docs/internals/performance.md (20 min; BENCH=quick: 6 min, only printed)
	@./scripts/bench-java.sh '$(BENCH)'

long: ## what does not fit into CI: the three below (root; 3 h on a machine with no other work)
	$(MAKE) long-compat
	$(MAKE) long-install
	$(MAKE) long-rest

# One package at a time: of several, go test prints nothing before the end.
long-compat: build ## the tests against real Hadoop on every release (2 h; TESTS=regexp, ROUNDS=n)
	for package in $$(go list ./compat-tests/...); do \
	  COMPAT=required COMPAT_LONG=1 go test -v -timeout $$((4 * $(ROUNDS)))h -parallel $(SIDE_BY_SIDE) -count $(ROUNDS) -run '$(TESTS)' $$package; done

long-install: ## each way of installing, from an empty root (root; 20 min)
	COMPAT=required $(MAKE) systemd-test package-test fresh-machine-test DEBIAN='bullseye bookworm trixie'
	COMPAT=required COMPAT_LONG=1 $(MAKE) kubernetes-test

long-rest: build ## unit and crash tests, containers, Hadoop's own tests, fuzz targets (root; 1 h)
	$(MAKE) test-unit
	COMPAT=required ./scripts/docker-test.sh 3.4.2
	COMPAT=required ./scripts/docker-test.sh 2.7.7
	COMPAT=required ./scripts/docker-test.sh 3.5.0
	COMPAT=required $(MAKE) hadoop-suites NEGATIVE=too
	go test -run '^$$' -bench WriterUnderIdleFlood -count 3 ./hadooprpc
	$(MAKE) crash
	$(MAKE) fuzz

soak: ## hours: the fuzz targets for 5 minutes each, the compat tests five times, and under the race detector
	$(MAKE) long FUZZTIME=5m ROUNDS=5
	COMPAT=required CGO_ENABLED=1 go test -race -timeout 2h ./compat-tests/...

docker-image: build ## build the container image, gojn/journalnode (IMAGE=...)
	@./scripts/docker-image.sh '$(IMAGE)' '$(VERSION)' "$$(git rev-parse HEAD 2>/dev/null || echo unknown)"

docker-prepare: docker-image ## make what docker/compose.yaml needs: the image, one for Java, the jars of Hadoop RELEASE
	./scripts/docker-jvm.sh
	go run ./compat-tests/fetch '$(RELEASE)'

docker-up: docker-prepare ## start docker/compose.yaml with Hadoop RELEASE (2.7.7, 3.4.2, 3.5.0) on this machine's engine
	HADOOP_JARS="$${GOJN_HADOOP_CACHE:-$(CURDIR)/.cache/hadoop}" JOURNALNODE_IMAGE='$(IMAGE)' \
	  $(COMPOSE) --profile '$(RELEASE)' up -d

docker-down: ## stop it and remove its containers and volumes, of any release
	$(COMPOSE) --profile 2.7.7 --profile 3.4.2 --profile 3.5.0 down -v -t 2

docker-test: ## test the image and a cluster of containers with Hadoop RELEASE; starts an engine if there is none (3 min; root)
	@./scripts/docker-test.sh '$(RELEASE)'

demo: build ## real NameNodes on three nodes, a kill -9 of the active, and a proof that nothing is lost (JDK 17, Maven)
	@go build -trimpath -o bin/demo ./compat-tests/demo
	@GOJN_JOURNALNODE='$(CURDIR)/$(BIN)' ./bin/demo

systemd-test: ## the unit file in a booted Debian (1 min; root; DEBIAN='bullseye bookworm trixie')
	./scripts/systemd-test.sh $(DEBIAN)

package-test: ## deb, rpm and tarball of the last commit, installed, upgraded and removed there (3 min; root; DEBIAN=, ARCHES=)
	ARCHES='$(ARCHES)' ./scripts/package-test.sh $(DEBIAN)

kubernetes-test: ## the Helm chart, and rollouts of real nodes under a writer (1 min; root, JDK 17, Maven)
	./scripts/kubernetes-test.sh

fresh-machine-test: ## the README's commands on the last commit, in a new Debian with git, make and Go (8 min; root)
	./scripts/fresh-machine-test.sh

clean: ## remove what was built (not ./data)
	rm -rf bin dist
