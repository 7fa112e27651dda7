# A tag such as v1.2.3 makes a draft release with all packages and both images, for x86-64 and arm64.
# Nothing is pushed to a registry.
name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

defaults:
  run:
    # Naming the shell turns on pipefail.
    shell: bash

jobs:
  version:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Check that the tag names the version in Cargo.toml
        run: grep --line-regexp --fixed-strings "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml

  packages:
    needs: version
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    # The oldest supported system, because the binary needs a C library as new as that of its build.
    container: debian:bookworm
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates debhelper git lintian
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: scripts/install
      - run: scripts/package --output release
      - run: lintian --fail-on error release/*.deb
      - uses: actions/upload-artifact@v7
        with:
          name: packages-${{ runner.arch }}
          path: release

  installation:
    needs: packages
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: packages-${{ runner.arch }}
      - run: sudo apt-get update
      - run: sudo tests/debian-package ./judge-relay_*.deb

  images:
    needs: version
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Build and save both images
        run: |
          version=${GITHUB_REF_NAME#v}
          docker build --tag "judge-relay:$version" \
            --build-arg REVISION="$GITHUB_SHA" --build-arg SOURCE="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
          docker build --tag "judge-relay-sandbox:$version" deploy/go-judge
          # go-judge's base image exists for both architectures. The x86-64 files don't have theirs in the name.
          suffix=image
          if [ "$RUNNER_ARCH" = ARM64 ]; then suffix=arm64-image; fi
          mkdir release
          for image in judge-relay judge-relay-sandbox; do
            docker save "$image:$version" | gzip >"release/$image-$version-$suffix.tar.gz"
          done
      - uses: actions/upload-artifact@v7
        with:
          name: images-${{ runner.arch }}
          path: release

  clients:
    needs: version
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: python3 -m pip wheel --no-deps --wheel-dir release ./clients/python
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm install && npm pack --pack-destination ../../release
        working-directory: clients/typescript
      - uses: actions/upload-artifact@v7
        with:
          name: clients
          path: release

  draft:
    needs: [installation, images, clients]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - run: sha256sum judge* >SHA256SUMS
      - name: Create the draft
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "judge-relay ${GITHUB_REF_NAME#v}" \
            --notes "What has changed: $GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md" ./*
