# The one entry point for people. The work itself is in scripts/.

.DEFAULT_GOAL := help
.PHONY: help install dist image container package release man build assets demo check test test-unit test-long test-aws test-hetzner test-current test-official bench lint golden pictures clean
MAKEFLAGS += --no-print-directory
PREFIX ?= /usr/local
BUILD_FOLDER := $(or $(SWIFTPM_BUILD_DIR),.build)

# Elsewhere the scripts would fail before they could explain anything: macOS has bash 3.2.
ifneq ($(shell uname -s),Linux)
ifneq ($(filter-out help container clean,$(MAKECMDGOALS)),)
$(error Slipway builds and runs only on Linux. With Docker or Podman, run "make container"; see docs/start/install.md)
endif
endif

help: ## show this list
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-13s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

demo: ## create a cluster, validate it, resize its workers under load, delete it (as root)
	@scripts/demo

build: ## install what is needed and build slipway (.build/debug/slipway)
	@scripts/setup build
	@scripts/build

install: ## build for release and install to PREFIX (/usr/local), with manual pages and completion
	@scripts/setup build
	@PREFIX="$(PREFIX)" DESTDIR="$(DESTDIR)" scripts/packaging/install

dist: ## build a tarball that needs only glibc 2.35, with checksums; prints its path last
	@scripts/setup build
	@scripts/packaging/dist

image: dist ## build a container image from the tarball; prints the path of its archive last
	@scripts/setup image
	@scripts/packaging/image

container: ## build the container image from source with Docker or Podman, on any system
	@packaging/slipway-container --build-image

package: ## build a Debian package, for Debian 12 and 13; prints its path last
	@scripts/setup build
	@scripts/packaging/package

release: ## draft a GitHub release from the files in artifacts (TAG=v0.4.0)
	@scripts/packaging/release

man: build ## write the manual pages to artifacts/man/man1
	@"$(BUILD_FOLDER)"/debug/slipway man artifacts/man/man1

assets: ## prepare the mirror of Kubernetes' binaries; prints its path last
	@scripts/prepare/assets

lint: ## check the format, the scripts and that nothing warns
	@scripts/setup lint
	@scripts/lint

check: ## the everyday check: lint, the tests of what changed, and a real cluster if shared code changed (BASE=COMMIT)
	@scripts/check $(BASE)

test: ## set up and test everything, unit to end to end (as root)
	@scripts/test

test-unit: ## only the tests that start no machine
	@scripts/test --unit

test-long: ## the tests that take too long for every day (as root; resumes; MINUTES=90 or SUITES="A B" for a part)
	@scripts/test-long $(if $(MINUTES),--minutes $(MINUTES)) $(SUITES)

test-aws: ## test in your AWS account, for about 1 USD at most; asks first (OPTIONS=--help)
	@scripts/testing/test-aws $(OPTIONS)

test-hetzner: ## test in your Hetzner Cloud project, for less than 1 EUR; asks first (OPTIONS=--help)
	@scripts/testing/test-hetzner $(OPTIONS)

test-current: ## only the stories of a cluster's life, in their long form (as root; RELEASE=1.33.4 for another Kubernetes)
	@scripts/test --current $(RELEASE)

test-official: ## test-current, and the README's commands with the official downloads and images (as root; needs the internet)
	@SLIPWAY_TEST_OFFICIAL=1 scripts/test --current

bench: ## measure beside floors and peers in one run; prints ratios (as root; Benchmarks/scripts/bench PART for a part)
	@Benchmarks/scripts/bench

golden: ## regenerate the golden files from the current code
	@scripts/setup test
	@scripts/build --build-tests
	SLIPWAY_REFRESH_GOLDEN=1 "$(BUILD_FOLDER)"/debug/slipwayPackageTests.xctest --testing-library swift-testing --skip EndToEndTests --skip CrashMatrixTests
	@git status --short -- Tests

pictures: build ## regenerate the README's recording and the picture of the report (as root)
	@scripts/record-demo
	@scripts/setup browser
	SLIPWAY_TEST_ARTIFACTS=$(CURDIR)/docs/images scripts/test-one ReportBrowserTests/showsMachinesAndTheCriticalPath

clean: ## remove what was built here (the caches stay)
	rm -rf .build artifacts
