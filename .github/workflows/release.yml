name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    name: Build on ${{ matrix.runner }}
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    container:
      # Debian 12, because the program needs the glibc that it was built with.
      image: swift:6.3-bookworm
      # buildah creates mounts.
      options: --privileged
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Install make
        run: apt-get update && apt-get install --yes make
      - run: make package dist image
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.runner }}
          path: |
            artifacts/slipway_*
            artifacts/dist/slipway_*
          if-no-files-found: error

  publish:
    name: Draft the release
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          path: artifacts
          merge-multiple: true
      - run: make release
        env:
          TAG: ${{ github.ref_name }}
          GH_TOKEN: ${{ github.token }}
