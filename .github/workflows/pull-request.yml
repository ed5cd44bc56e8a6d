name: Pull request

on:
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    name: Lint and unit tests
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: swift:6.3-bookworm
      # Some unit tests create namespaces and mounts.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/cache@v4
        with:
          path: /var/cache/slipway/ccache
          key: ccache-${{ runner.arch }}-${{ github.sha }}
          restore-keys: ccache-${{ runner.arch }}-
      - name: Install make
        run: apt-get update && apt-get install --yes make
      - run: make lint
      - run: make test-unit
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: logs
          path: artifacts
