name: Nightly

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  clusters:
    name: Clusters with the official Kubernetes release
    # Not in a container, so that the clusters run on a virtual machine's own cgroup v2. The runner's image includes Swift.
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: sudo modprobe br_netfilter
      - run: sudo env "PATH=$PATH" CI=true make test-current
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: logs
          path: artifacts
