# Rollcall. `make help` lists the targets; the README says the rest.
#
# VARIANT = release | debug | asan | fuzz     COMPILER = gcc | clang     V=1 shows the commands
# WERROR = yes | no: whether a warning stops the build; yes in `make check` and where CI=true

VARIANT  ?= release
COMPILER ?= gcc
WERROR   ?= $(if $(filter true,$(CI)),yes,no)
PREFIX   ?= /usr/local
DESTDIR  ?=
VERSION  := 0.8.0

# make run: so many nodes (if not said: what DIR has, else 3), this port, and where users live
# (`make clean` leaves them alone)
NODES ?=
DIR   ?= build/state
# make fleet: seconds of the run; make fuzz: of each fuzzer; make failover: trials of each kind
SECONDS := 60
TRIALS  := 50
# make sim and make stories: from this seed on, so many runs; make fleet: its seed
SEED  ?= 1
N     ?= 100
# make explore and make soak draw a seed, unless SEED is given
FRESH_SEED := $(if $(filter file,$(origin SEED)),$(shell shuf -i 2000-999999 -n 1),$(SEED))

B := build/$(VARIANT)$(if $(filter clang,$(COMPILER)),-clang)

MAKEFLAGS += --no-print-directory $(if $(filter 0,$(MAKELEVEL)),-j$(shell nproc))

# --- flags ---------------------------------------------------------------------------------------

CC := $(COMPILER)
# The linker's options for these modules of pkg-config. libfcgi may come without a .pc file.
libs = $(foreach module,$(1),$(shell pkg-config --libs $(module) 2>/dev/null || echo -l$(module)))
# The libraries' headers count as system headers, so the compiler does not warn of them.
INCLUDES := $(patsubst -I%,-isystem %,$(shell for module in fcgi json-c hiredis libuv openssl libutf8proc libcurl criterion; do \
              pkg-config --cflags-only-I $$module; done 2>/dev/null))
CPPFLAGS_OWN := -I. $(INCLUDES) -D_GNU_SOURCE -DROLLCALL_VERSION='"$(VERSION)"'
WARNINGS := -Wall -Wextra -Wpedantic -Wswitch-enum -Wconversion -Wshadow -Wvla -Wundef -Wformat=2 \
            -Wmissing-prototypes -Wstrict-prototypes -Wcast-align -Wwrite-strings \
            $(if $(filter yes,$(WERROR)),-Werror)
ifeq ($(COMPILER),clang)
WARNINGS += -Wcovered-switch-default -Wno-gnu-zero-variadic-macro-arguments
endif
SANITIZE := -fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer
# -g1 records only functions and lines, which builds faster. For a debugger, add CFLAGS=-g LDFLAGS=-g.
CFLAGS_release := -O2 -g1 -D_FORTIFY_SOURCE=3 -fstack-protector-strong -fstack-clash-protection -fPIE
# Programs are optimised across files. Tests are not, linking them would take longer than running
# most of them: objects hold both.
ifeq ($(VARIANT)-$(COMPILER),release-gcc)
CFLAGS_release += -flto=auto -ffat-lto-objects
NO_LTO := -fno-lto
endif
LDFLAGS_release := -pie -Wl,-z,relro,-z,now
CFLAGS_debug   := -O0 -g3
CFLAGS_asan    := -O1 -g $(SANITIZE)
CFLAGS_fuzz    := -O1 -g $(SANITIZE) -fsanitize=fuzzer-no-link
CFLAGS_VARIANT := $(CFLAGS_$(VARIANT))
ifeq ($(CFLAGS_VARIANT),)
$(error unknown VARIANT "$(VARIANT)": release, debug, asan or fuzz)
endif
ifeq ($(filter gcc clang,$(COMPILER)),)
$(error unknown COMPILER "$(COMPILER)": gcc or clang)
endif
CFLAGS_ALL  := -std=c17 $(CPPFLAGS_OWN) $(WARNINGS) $(CFLAGS_VARIANT) $(CPPFLAGS) $(CFLAGS)
LDFLAGS_ALL := $(CFLAGS_VARIANT) $(LDFLAGS_$(VARIANT)) $(LDFLAGS)

Q := $(if $(V),,@)

# --- what there is -------------------------------------------------------------------------------

src = $(sort $(wildcard $(foreach depth,* */* */*/*,$(addsuffix /$(depth).c,$(1)))))
obj = $(patsubst %.c,$(B)/obj/%.o,$(1))

PURE := $(call src,$(addprefix raft/,base core map directory legacy wire))
CALL := $(call src,raft/base raft/directory/protocol) raft/wire/call.c
SYS  := $(call src,raft/sys)
PROCESS := raft/node/main.c $(wildcard raft/node/boot/boot*.c)
WAL  := $(call src,raft/wal)
# The driver and what it stands on: all of a node that knows no libuv and no sockets.
DRIVER := $(filter-out raft/wal/disk_posix.c,$(WAL)) $(call src,raft/redis raft/replica)
NODE := $(sort $(SYS) $(WAL) $(DRIVER) $(filter-out $(PROCESS),$(call src,raft/node)))
# It judges the settings of all programs, and reads and writes SCIM resources as the worker does.
CTL  := $(filter-out app/ctl/main.c,$(call src,app/ctl)) app/shared/options.c app/worker/http/access.c app/shared/digest.c \
        $(addprefix app/shared/scim/,attributes.c fault.c parse.c quirks.c render.c urn.c) $(wildcard app/shared/scim/compile*.c) app/shared/timestamp.c \
        app/shared/authorities.c app/shared/networks.c app/shared/sender_options.c app/shared/daemon_options.c
APP  := $(filter-out app/worker/main.c app/sender/% app/connector/%,$(call src,app))
# The parts of the sender that need neither a node nor libcurl, and all of it.
SENDER_PURE := $(addprefix app/sender/,networks.c schedule.c sender_options.c sync_json.c)
SENDER := $(call src,app/sender app/shared/node) $(wildcard app/worker/api/feeds/*_json.c) app/shared/options.c app/shared/scim/attributes.c app/shared/scim/render.c \
          $(addprefix app/worker/http/,digest.c public_url.c timestamp.c)
# The parts of the connector that unit tests link, and all of it.
CONNECTOR_CORE := $(filter-out app/connector/main.c,$(wildcard app/connector/*.c))
CONNECTOR := $(call src,app/connector app/shared/node) app/shared/digest.c
OURS := $(PURE) $(call src,$(addprefix raft/,sys wal snapshots replica node ctl) app)

UNIT_TESTS := $(filter-out tests/unit/raft/core/seeds_main.c,$(call src,$(addprefix tests/,base sys core map directory legacy wire wal snapshots replica node ctl app)))
CLUSTER    := $(filter-out %_test.c,$(wildcard tests/unit/raft/core/cluster*.c))
E2E_TESTS  := $(call src,tests/e2e)
SIM        := $(call src,tests/sim) tests/unit/raft/wal/fake_disk.c tests/unit/raft/redis/fake_store.c tests/unit/raft/redis/fake_db.c \
              $(call src,tests/unit/raft/directory/model) tests/unit/raft/wal/newer.c raft/node/backup.c raft/node/doctor.c raft/sys/frames.c \
              $(filter-out %_socket.c,$(call src,raft/node/calls)) \
              $(filter-out app/shared/node/% app/sender/% app/shared/options.c,$(SENDER)) $(addprefix app/sender/,attempt.c schedule.c sender.c sync_json.c)
CRASH      := $(call src,tests/crash raft/redis) tests/unit/raft/wal/fake_disk.c $(addprefix tests/unit/raft/redis/,rig.c fake_store.c fake_db.c)
FUZZERS    := $(patsubst tests/fuzz/%_fuzz.c,%,$(wildcard tests/fuzz/*_fuzz.c))
C_FILES     = $(shell find app raft tests -name node_modules -prune -o -name '*.[ch]' -print)

NODE_LIBS = $(call libs,libuv hiredis openssl libutf8proc) -lpthread
APP_LIBS  = $(call libs,libuv fcgi json-c libcrypto libutf8proc) -lpthread
PROGRAMS  := $(addprefix $(B)/,rollcall-node rollcall-app rollcall-sender rollcall-connector rollcallctl)
LINK       = @echo "  LD    $@" && $(if $(V),set -x;) $(CC) $(LDFLAGS_ALL) $(if $(filter-out $(PROGRAMS),$@),$(NO_LTO)) -o $@ $^

.DEFAULT_GOAL := all
.PHONY: all
all: $(PROGRAMS) ## build the programs (the default)

$(B)/rollcall-node: $(call obj,$(PROCESS) $(PURE) $(NODE))
	$(LINK) $(NODE_LIBS)

$(B)/rollcallctl: $(call obj,app/ctl/main.c $(CTL) $(PURE) $(NODE))
	$(LINK) $(NODE_LIBS) $(call libs,json-c)

$(B)/rollcall-app: $(call obj,app/worker/main.c $(CALL) $(SYS) $(APP))
	$(LINK) $(APP_LIBS)

$(B)/rollcall-sender: $(call obj,$(SENDER) $(CALL) $(SYS))
	$(LINK) $(call libs,libuv libcurl openssl libutf8proc)

$(B)/rollcall-connector: $(call obj,$(CONNECTOR) $(CALL) $(SYS))
	$(LINK) $(call libs,libuv libcurl openssl ldap lber libutf8proc)

$(B)/test-unit: $(call obj,tests/runner.c $(UNIT_TESTS) $(PURE) $(NODE) $(sort $(CTL) $(APP) $(SENDER_PURE) $(CONNECTOR_CORE)))
	$(LINK) $(NODE_LIBS) $(APP_LIBS) $(call libs,libcurl criterion)

$(B)/test-e2e: $(call obj,tests/runner.c $(E2E_TESTS) tests/unit/raft/wal/newer.c tests/unit/raft/wal/fake_disk.c $(PURE) $(WAL))
	$(LINK) $(call libs,libcurl json-c libutf8proc criterion)

# Runs a test program, and ends what it leaves behind.
$(B)/reap: $(call obj,tests/reap.c)
	$(LINK)

$(B)/fleet: | $(B)/flags
	@ln -sfr tests/fleet/main.py $@

$(B)/test-core: $(call obj,tests/runner.c $(filter tests/unit/raft/core/%,$(UNIT_TESTS)) $(call src,raft/base raft/core))
	$(LINK) $(call libs,criterion)

$(B)/seeds: $(call obj,tests/unit/raft/core/seeds_main.c $(CLUSTER) $(call src,raft/base raft/core))
	$(LINK)

$(B)/sim: $(call obj,$(SIM) $(PURE) $(DRIVER))
	$(LINK) $(call libs,libcrypto libutf8proc)

# The same with its own main: the simulator's nodes, and every damage to their files.
ROT := $(filter-out tests/sim/main.c tests/sim/run.c tests/sim/scenario%,$(SIM)) $(call src,tests/rot) \
       tests/unit/raft/redis/rig.c
$(B)/rot: $(call obj,$(ROT) $(PURE) $(DRIVER))
	$(LINK) $(call libs,libcrypto libutf8proc)

$(B)/crash: $(call obj,$(CRASH) $(PURE) $(filter-out raft/wal/disk_posix.c,$(WAL)))
	$(LINK) $(call libs,libutf8proc)

$(B)/connector-fuzz: $(call obj,tests/fuzz/connector_fuzz.c $(filter-out %/main.c,$(CONNECTOR)) $(CALL) $(SYS))
	$(LINK) $(call libs,libuv libcurl openssl ldap lber libutf8proc) -fsanitize=fuzzer

$(filter-out %/connector-fuzz,$(FUZZERS:%=$(B)/%-fuzz)): $(B)/%-fuzz: $(B)/obj/tests/fuzz/%_fuzz.o $(call obj,$(PURE) $(NODE) $(CTL))
	$(LINK) $(NODE_LIBS) $(call libs,json-c) -fsanitize=fuzzer

# Objects depend on the flags: changed flags rebuild, and nothing else does.
$(B)/flags: FORCE
	@mkdir -p $(B)
	@echo '$(CC) $(CFLAGS_ALL)' | cmp -s - $@ || \
	  { deploy/packages --check build && echo '$(CC) $(CFLAGS_ALL)' > $@; }

$(B)/obj/%.o: %.c $(B)/flags
	@mkdir -p $(@D)
	@echo "  CC    $<"
	$(Q)$(CC) $(CFLAGS_ALL) $(CFLAGS_FILE) -MMD -MP -c -o $@ $<

# The compiler does not see that these take in a file, nor the optimiser across files their names.
$(B)/obj/app/worker/api/documents.o: app/openapi.json
$(B)/obj/app/ctl/setup/conf.o: deploy/rollcall.conf
$(B)/obj/app/worker/api/documents.o $(B)/obj/app/ctl/setup/conf.o: CFLAGS_FILE := -fno-lto

# Criterion's macros convert and shadow as they like.
NOT_CRITERIONS := -Wno-conversion -Wno-shadow -Wno-pedantic -Wno-missing-prototypes -Wno-write-strings
$(B)/obj/tests/%.o: CFLAGS_FILE := $(NOT_CRITERIONS) $(NO_LTO)
# Optimising the test cases themselves takes longer than running them.
$(B)/obj/tests/%_test.o: CFLAGS_FILE := $(NOT_CRITERIONS) $(NO_LTO) -O0 -U_FORTIFY_SOURCE

-include $(shell find $(B) -name '*.d' 2>/dev/null)

# --- the two commands ----------------------------------------------------------------------------

.PHONY: deps
deps: ## install the packages for building, running, testing and checking; needs root
	@deploy/packages build run test check

.PHONY: run test test-installed tests sim rot crash schema upgrade mutants soak failover bench bench-peers fuzz
run: ## start a cluster behind nginx until Ctrl-C: NODES=, PORT=, DIR=
	@deploy/packages build run
	@deploy/packages examples || echo 'Only deploy/examples needs that; the cluster starts without it.'
	@$(MAKE) all
	@ROLLCALL_ALLOW_ROOT=$${ROLLCALL_ALLOW_ROOT-yes} ROLLCALL_BIN="$(abspath $(B))" exec deploy/local run $(if $(NODES),--nodes $(NODES)) $(if $(PORT),--port $(PORT)) --dir $(DIR)

EXAMPLE := deploy/examples/app
EXAMPLE_SOURCE := $(wildcard $(addprefix $(EXAMPLE)/,package*.json tsconfig.json src/*.ts src/*/*.ts src/*/*/*.ts))

.PHONY: demo example
demo: ## an example application in which people and teams appear, and a leaver's session ends: PORT=
	@deploy/packages build run examples demo
	@$(MAKE) all example
	@ROLLCALL_ALLOW_ROOT=$${ROLLCALL_ALLOW_ROOT-yes} ROLLCALL_BIN="$(abspath $(B))" exec deploy/demo $(PORT)

# The lock is for CI, which lints beside the tests.
example: ## install the example application's packages, and compile it
	@deploy/packages demo
	@flock $(EXAMPLE) $(MAKE) -s $(EXAMPLE)/dist/main.js

$(EXAMPLE)/node_modules/.package-lock.json: $(EXAMPLE)/package-lock.json
	@echo "  NPM   $(EXAMPLE)"
	@npm ci --prefix $(EXAMPLE) --include dev --ignore-scripts --no-audit --no-fund --loglevel error >/dev/null

$(EXAMPLE)/dist/main.js: $(EXAMPLE)/node_modules/.package-lock.json $(EXAMPLE_SOURCE)
	@echo "  TSC   $(EXAMPLE)"
	@$(EXAMPLE)/node_modules/.bin/tsc -p $(EXAMPLE)

# Both packers write beside their source, so they get a copy. The compiler is the example's.
.PHONY: clients
clients: example ## the libraries for applications in build/clients: an npm tarball and a wheel
	@deploy/packages clients
	@app/clients/pack $(EXAMPLE)/node_modules build/clients

# tests/run starts them in this order, two at a time beside the end-to-end tests.
TEST_PROGRAMS := $(addprefix $(B)/,test-unit sim fleet crash rot test-e2e)
# With T=, the tests that match run, whether they are quick or long. WITHOUT= leaves programs out.
SELECTION_test      := --quick
SELECTION_test-long := --long
SELECTION = $(if $(T),--filter '$(T)',$(SELECTION_$@))

.PHONY: test-long test-all
test: ## set up, build and run the quick tests of every part; T='suite/test' for any, VARIANT=asan
test-long: ## the tests that `make test` leaves out
test-all: ## every test
test test-long test-all:
	@deploy/packages build run test
	@$(MAKE) all tests
	@$(if $(filter --quick,$(SELECTION)),:,tests/upgrade/build && tests/console/setup)
	@$(if $(filter --quick,$(SELECTION)),:,deploy/packages samba || echo 'The test with Samba is skipped.')
	@$(if $(filter --quick,$(SELECTION)),:,! tests/console/setup --check || $(MAKE) example)
	@$(if $(filter --quick,$(SELECTION)),:,! tests/console/setup --check || ! deploy/packages clients django || $(MAKE) clients)
	@ROLLCALL_BIN=$(abspath $(B)) tests/run $(SELECTION) $(filter-out $(WITHOUT:%=$(B)/%),$(TEST_PROGRAMS))

# What Debian's own tools say of the package; and a second build has the same bytes.
check-deb: deb
	@lintian --allow-root --fail-on error,warning build/deb/*.changes
	@blhc --all build/deb/build.log
	@sha256sum build/deb/*.deb >build/deb.sums
	@$(MAKE) deb >/dev/null && sha256sum --check --quiet build/deb.sums
	@echo "  OK    lintian, hardening, the same bytes from a second build"

test-installed: ## the package on three Debian hosts: installed, killed, replaced, upgraded, purged
	@deploy/packages installed
	@$(MAKE) deb
	@tests/upgrade/build --package
	@tests/installed/run build/deb/rollcall_$(VERSION)_*.deb $$(find build/upgrade/package -name 'rollcall_*.deb' 2>/dev/null)

.PHONY: test-container
test-container: ## the image under podman: one node and three, killed, replaced, restored; needs root
	@deploy/packages container || true
	@tests/container/run

.PHONY: test-chart
test-chart: ## the Helm chart at a real kube-apiserver, and its pods under podman; needs root
	@deploy/packages container || true
	@tests/container/run chart

.PHONY: test-one-host
test-one-host: ## one host with Caddy and a bucket: set up, lost, restored; needs root
	@deploy/packages container || true
	@tests/container/run one-host

.PHONY: test-portable
test-portable: ## a fresh Debian 13 in build/portable, and the newest gcc of conda-forge; needs root
	@tests/portable/run

tests: $(TEST_PROGRAMS) $(B)/reap ; @:

sim: $(B)/sim ## whole clusters on simulated hosts: SEED=, N= runs, ARGS='--story'
	@$(B)/sim --seed $(SEED) --runs $(N) $(ARGS)

rot: $(B)/rot ## inject corruption into log files and snapshot blocks: ARGS='--stride 8'
	@$(B)/rot $(ARGS)

crash: $(B)/crash ## recover from every disk state that a power loss may leave: ARGS='--all 16'
	@$(B)/crash $(ARGS)

.PHONY: fleet
fleet: ## one random test of three real nodes, with all features and faults: SEED=, SECONDS=
	@deploy/packages build run test
	@$(MAKE) all $(B)/reap
	@ROLLCALL_BIN=$(abspath $(B)) $(B)/reap tests/fleet/main.py --seed $(SEED) --seconds $(SECONDS) $(ARGS)

.PHONY: stories
stories: ## random user life cycles, also with faulty applications: SEED=, N= of each kind, ARGS='--direct'
	@deploy/packages build run test examples
	@$(MAKE) all example
	@ROLLCALL_BIN=$(abspath $(B)) tests/stories/main.py --seed $(SEED) --runs $(N) $(ARGS)
	@for library in typescript python; do \
	  ROLLCALL_BIN=$(abspath $(B)) tests/stories/provisioning.py --seed $(SEED) --runs $(N) --library $$library || exit; done

# The end-to-end tests that read SEED. Each part runs even if an earlier one has failed.
SEEDED := @(storm/*|crash/a_node_killed_*|cluster/loss_*|*/*admits_the_right_people_*|clients/*_incidents|clients/*_a_careless_application|clients/the_fakes_*)
.PHONY: explore
explore: ## the random tests (simulator, fault injection, stories, fleet) with a fresh seed; SEED= repeats a run
	@echo "  SEED  $(FRESH_SEED)"
	@status=0; export SEED=$(FRESH_SEED) PYTHONHASHSEED=$(FRESH_SEED); \
	  for kind in '' --members --bounds --lies; do $(MAKE) sim ARGS=$$kind || status=1; done; \
	  $(MAKE) test T='$(SEEDED)' || status=1; \
	  $(MAKE) fleet || status=1; \
	  exit $$status

soak: ## kill a node 200 times under load, and run 40 fault-injection tests on three nodes
	@deploy/packages build run test
	@$(MAKE) all tests
	@echo "  SEED  $(FRESH_SEED)"
	@SEED=$(FRESH_SEED) E2E_JOBS=1 E2E_KILLS=200 E2E_STORMS=40 ROLLCALL_BIN=$(abspath $(B)) tests/run --filter '@(crash|storm)/*' $(B)/test-e2e

failover: ## time 50 failovers of each kind: TRIALS=
	@deploy/packages build run test
	@$(MAKE) all tests
	@E2E_JOBS=1 E2E_TRIALS=$(TRIALS) ROLLCALL_BIN=$(abspath $(B)) tests/run --filter 'failover/*' $(B)/test-e2e

bench: ## benchmarks, as ratios to baselines and to other servers
	@deploy/packages build run bench
	@$(MAKE) all
	@ROLLCALL_BIN=$(abspath $(B)) tests/bench/run

bench-peers: ## the same work for Rollcall, PostgreSQL, etcd, OpenLDAP, SCIMMY and Polis: PEOPLE=
	@deploy/packages build run bench peers django
	@$(MAKE) all
	@ROLLCALL_BIN=$(abspath $(B)) tests/bench/run peers
	@tests/frameworks/setup
	@ROLLCALL_BIN=$(abspath $(B)) tests/bench/felt/run.py $(if $(PEOPLE),--people $(PEOPLE))

.PHONY: screenshot
screenshot: ## the screenshots in docs/pictures, from a new cluster with the invented companies
	@deploy/packages build run test
	@$(MAKE) all
	@tests/console/setup
	@P=$(or $(PORT),18080) ROLLCALL_ALLOW_ROOT=yes ROLLCALL_BIN=$(abspath $(B)) node tests/console/screenshot.js

schema: ## check that a new field and a new table survive Redis, a backup and a transfer
	@deploy/packages build run test
	@tests/schema/run

upgrade: ## three nodes of each release since 0.2.0, replaced host by host under load, and back
	@deploy/packages build run test
	@$(MAKE) all tests
	@tests/upgrade/build
	@ROLLCALL_BIN=$(abspath $(B)) tests/run --filter 'upgrade/*' $(B)/test-e2e

mutants: ## mutation tests with known bugs: a test must notice each; ARGS=--cheap
	@deploy/packages build run test
	@$(MAKE) all tests
	@tests/mutants/run $(ARGS)

.PHONY: mutants-clients
mutants-clients: ## mutate the libraries' rules: their cases must notice nearly every change
	@deploy/packages demo
	@tests/clients/mutation/run $(ARGS)

fuzz: ## each fuzzer for SECONDS=60, from its seeds
	@deploy/packages build check
	@$(MAKE) VARIANT=fuzz COMPILER=clang $(FUZZERS:%=build/fuzz-clang/%-fuzz)
	@tests/fuzz/run $(SECONDS) $(FUZZERS:%=build/fuzz-clang/%-fuzz)

# --- checks --------------------------------------------------------------------------------------

.PHONY: check check-tree check-format check-install format lint tidy compdb
check check-clang: export WERROR := yes
check: ## warnings of both compilers, check-tree, formatting, nginx.conf
	@deploy/packages build run test check
	@$(MAKE) all tests
	@$(MAKE) check-clang check-tree check-format check-mutants check-schema check-install

check-tree: ## layering, purity, headers, sizes, banned calls
	@tests/check build/release

# This only collects clang's warnings. The tests run what gcc builds.
check-clang:
	@$(MAKE) VARIANT=debug COMPILER=clang check-syntax
check-syntax:
	@printf '%s\n' $(OURS) | xargs -P $(shell nproc) -n 8 $(CC) $(CFLAGS_ALL) -fsyntax-only
	@find tests -name '*.c' ! -path 'tests/bench/*' ! -path '*/node_modules/*' | \
	  xargs -P $(shell nproc) -n 8 $(CC) $(CFLAGS_ALL) $(NOT_CRITERIONS) -fsyntax-only
	@echo "  OK    $(COMPILER) warns of nothing"

check-format:
	@clang-format --dry-run -Werror $(C_FILES) && echo "  OK    format"

check-mutants: # each still fits the tree, and compiles
	@tests/mutants/run --check && echo "  OK    mutants fit the tree and compile"

check-schema:
	@tests/schema/run --check build/release

check-install: # nginx judges its configuration as it is when installed
	@rm -rf build/check && $(MAKE) install DESTDIR=build/check PREFIX=/usr >/dev/null
	@build/check/usr/share/rollcall/deploy/node config --dir $(abspath build/check/D) >/dev/null
	@build/check/usr/share/rollcall/deploy/local config --dir $(abspath build/check/D) >/dev/null
	@ls -L $(addprefix build/check/usr/share/rollcall/deploy/,$(notdir $(RELEASED_PATHS))) >/dev/null
	@$(MAKE) install-connector DESTDIR=build/check PREFIX=/usr >/dev/null
	@grep -rhoE 'share/doc/rollcall[A-Za-z/-]*\.md' $(addprefix deploy/,connector container manual units) | \
	  (cd build/check/usr && xargs ls >/dev/null)
	@echo "  OK    install, nginx.conf, the pages that units and manual pages name"

format: ## clang-format on every C file, Prettier and Black on the libraries
	@deploy/packages check lint
	$(Q)clang-format -i $(C_FILES)
	@tests/lint/format

# Left out: what asks for Annex K; what -Wconversion judges better; known false alarms; that a chain of
# refusals refuses for one reason at two places; that members stand as one reads them, not as they pack.
NOT_TIDY := bugprone-easily-swappable-parameters bugprone-reserved-identifier bugprone-sizeof-expression \
            bugprone-implicit-widening-of-multiplication-result bugprone-narrowing-conversions \
            clang-analyzer-security.insecureAPI.DeprecatedOrUnsafeBufferHandling \
            clang-analyzer-valist.Uninitialized bugprone-branch-clone \
            clang-analyzer-optin.performance.Padding
comma := ,
TIDY := -*,bugprone-*,clang-analyzer-*$(subst $() ,,$(NOT_TIDY:%=$(comma)-%))

# Left to clang-tidy, which follows a value into functions and knows that a loop runs: what is
# initialised, and what is nought.
NOT_CPPCHECK := uninitvar legacyUninitvar zerodivcond

lint: ## clang-tidy, cppcheck, links of the manual, and the linters of new files
	@deploy/packages build test check lint docs
	@$(MAKE) linters
	@$(MAKE) all tidy example
	@$(MAKE) cppcheck
	@echo "  OK    clang-tidy, cppcheck"

.PHONY: linters cppcheck check-gates
linters:
	@tests/lint/run --quiet --warnings-as-errors='*' --checks='$(TIDY)' -- -std=c17 $(CPPFLAGS_OWN)

cppcheck:
	@cppcheck -j$(shell nproc) --quiet --error-exitcode=1 --inline-suppr $(NOT_CPPCHECK:%=--suppress=%) \
	  --enable=warning,performance,portability --std=c11 -I. -D_GNU_SOURCE --include=tests/lint/cppcheck.inc \
	  --suppressions-list=tests/lint/cppcheck.txt $(OURS)

check-gates: all ## each static check must reject a faulty input
	@deploy/packages run check lint docs
	@tests/lint/gates

# A file is judged again when its object had to be made again.
tidy: $(OURS:%.c=build/lint/%) ; @:

build/lint/%: $(B)/obj/%.o
	@mkdir -p $(@D)
	@echo "  TIDY  $*.c"
	$(Q)tests/lint/tidy $*.c --quiet --warnings-as-errors='*' --checks='$(TIDY)' -- -std=c17 $(CPPFLAGS_OWN) \
	  2>$@.log || { cat $@.log; exit 1; }
	@$(if $(ANALYSED),:,touch $@)

compdb: ## compile_commands.json for editors
	bear -- $(MAKE) -B VARIANT=debug all tests

# --- the manual ----------------------------------------------------------------------------------

.PHONY: docs reference check-docs
docs: ## the manual as a searchable site in build/docs; fails on a broken link
	@deploy/packages docs
	@PYTHONDONTWRITEBYTECODE=1 mkdocs build -f deploy/docs/mkdocs.yml
	@echo "Serve it with: python3 -m http.server -b 127.0.0.1 -d build/docs"

reference: all ## write the pages of routes, settings, commands and alerts from their sources
	@deploy/packages examples
	@deploy/docs/generate.py $(B)

check-docs: all docs ## the site, stale generated pages, the guides' length, pages that the code names
	@deploy/docs/generate.py --check $(B)
	@tests/lint/manual.py
	@echo "  OK    the manual: site, generated pages, length, pointers"

# --- install, clean, help ------------------------------------------------------------------------

SHARE := $(DESTDIR)$(PREFIX)/share/rollcall
MAN   := $(DESTDIR)$(PREFIX)/share/man
UNITS := $(abspath $(DESTDIR)$(PREFIX)/lib/systemd/system)
MANUAL = deploy/manual -v version=$(VERSION)
CONNECTOR_MANUAL = $(B)/rollcall-connector ldap --help | $(MANUAL) -v section=8 > $(MAN)/man8/rollcall-connector.8
# Configurations of release 0.2.0 and earlier name these files directly in deploy/, so links stand there.
RELEASED_PATHS := monitoring/alerts.yml monitoring/grafana.json $(patsubst %,nginx/%.conf,console errors fastcgi \
                  front guard headers large listen log problems retries tls watchers workers)
# Each package has the whole manual, because the pages link to one another.
install_docs = find README.md CHANGELOG.md docs -type f | xargs -I {} install -D -m 644 {} $(DESTDIR)$(PREFIX)/share/doc/$(1)/{}

.PHONY: install install-connector deb image clean help
install: all ## into DESTDIR and PREFIX
	install -D -m 755 -t $(DESTDIR)$(PREFIX)/bin $(PROGRAMS)
	install -D -m 755 -t $(SHARE)/deploy deploy/local deploy/node deploy/edge deploy/pause deploy/rotate deploy/certbot-hook \
	  deploy/packages deploy/backup
	install -D -m 644 -t $(SHARE)/deploy $(addprefix deploy/,parts.sh remote.sh logrotate.conf redis.conf rollcall.conf)
	install -D -m 755 -t $(DESTDIR)$(PREFIX)/share/doc/rollcall/examples $(wildcard deploy/examples/*.py) deploy/examples/from-polis
	install -m 644 -t $(DESTDIR)$(PREFIX)/share/doc/rollcall/examples deploy/examples/clusters.conf
	for file in $(EXAMPLE_SOURCE:deploy/%=%); do \
	  install -D -m 644 deploy/$$file $(DESTDIR)$(PREFIX)/share/doc/rollcall/$$file || exit; done
	install -D -m 644 -t $(SHARE)/deploy/nginx $(wildcard deploy/nginx/*)
	install -D -m 644 -t $(SHARE)/deploy/monitoring $(wildcard deploy/monitoring/*)
	ln -sf -t $(SHARE)/deploy $(RELEASED_PATHS)
	install -D -m 644 -t $(SHARE) nginx.conf
	find app/console -type f | xargs -I {} install -D -m 644 {} $(SHARE)/{}
	sed -i 's|/usr/local|$(PREFIX)|' $(SHARE)/deploy/nginx/console.conf
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/doc/rollcall LICENSE app/openapi.json
	$(call install_docs,rollcall)
	ln -sf README.md $(DESTDIR)$(PREFIX)/share/doc/rollcall/RUNBOOK.md
	install -D -m 644 deploy/completion $(DESTDIR)$(PREFIX)/share/bash-completion/completions/rollcallctl
	install -d $(UNITS)/rollcall-.service.d $(UNITS)/rollcall-backup.service.d $(UNITS)/rollcall-backup-copy.service.d \
	  $(MAN)/man1 $(MAN)/man5 $(MAN)/man8
	cd deploy/units && for unit in *.* *.d/*; do [ -d $$unit ] || \
	  sed 's|/usr/local|$(PREFIX)|g' $$unit > $(UNITS)/$$unit || exit; done
	$(B)/rollcallctl --help | $(MANUAL) -v section=1 > $(MAN)/man1/rollcallctl.1
	$(MANUAL) -v section=5 deploy/rollcall.conf > $(MAN)/man5/rollcall.conf.5
	for name in rollcall-node rollcall-app rollcall-sender; do \
	  $(B)/$$name --help | $(MANUAL) -v section=8 > $(MAN)/man8/$$name.8 || exit; done
	$(CONNECTOR_MANUAL)

install-connector: $(B)/rollcall-connector ## only the connector for LDAP, with its unit and settings
	install -D -m 755 -t $(DESTDIR)$(PREFIX)/bin $<
	install -D -m 644 -t $(UNITS)/rollcall-connector.service.d deploy/units/rollcall-.service.d/sandbox.conf
	sed 's|/usr/local|$(PREFIX)|g' deploy/connector/rollcall-connector.service > $(UNITS)/rollcall-connector.service
	[ -e $(DESTDIR)/etc/rollcall-connector/ldap.conf ] || \
	  install -D -m 644 -t $(DESTDIR)/etc/rollcall-connector deploy/connector/ldap.conf
	$(call install_docs,rollcall-connector)
	install -d $(MAN)/man8
	$(CONNECTOR_MANUAL)

# Native packages are built in a tree that is called NAME-VERSION, whose debian/ is deploy/debian here.
DEB := build/deb/rollcall-$(VERSION)
deb: ## the packages of server and connector for this release of Debian, in build/deb
	@deploy/packages build deb
	@rm -rf build/deb && mkdir -p $(DEB)
	@tar -c --exclude=./build --exclude=./.git --exclude=./deploy/debian --exclude=node_modules . | tar -x -C $(DEB)
	@cp -r deploy/debian $(DEB)/debian
	@cd $(DEB) && env -u MAKEFLAGS -u MAKELEVEL dpkg-buildpackage -b -us -uc -jauto > ../build.log 2>&1 || \
	  { tail -n 40 ../build.log; exit 1; }
	@rm -rf $(DEB) && ls build/deb/*.deb

# A client may be installed without an engine. podman keeps the health check only in Docker's format.
ENGINE ?= $(shell for engine in docker podman; do $$engine info >/dev/null 2>&1 && echo $$engine && break; done)
IMAGE  ?= rollcall
image: ## a container image, with Docker or podman: ENGINE=, IMAGE=, BASE=
	BUILDAH_FORMAT=docker $(or $(ENGINE),$(error neither `docker info` nor `podman info` succeeds: install or start one)) \
	  build -f deploy/container/Dockerfile -t $(IMAGE) $(if $(BASE),--build-arg BASE=$(BASE)) .

clean: ## remove what was built, but keep the local cluster's data
	rm -rf $(wildcard build/release* build/debug* build/asan* build/fuzz* build/bench* build/check* build/deb build/docs build/image build/lint build/mutants build/schema build/upgrade $(EXAMPLE)/dist)

help: ## this list
	@sed -n 's/^\([a-z-]*\):.*## \(.*\)/\1|\2/p' Makefile | awk -F'|' '{printf "  make %-13s %s\n", $$1, $$2}'

FORCE:
.PHONY: FORCE
