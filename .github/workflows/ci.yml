name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # A fresh Debian, on which scripts/test installs what it needs. Privileged, because the judger's tests run bubblewrap.
    container:
      image: debian:bookworm
      options: --privileged --init --shm-size 5g
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      # The runner's Ubuntu forbids user namespaces to programs without an AppArmor profile, also in a container.
      - run: echo 0 > /proc/sys/kernel/apparmor_restrict_unprivileged_userns
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # The files belong to the runner's user, and the container runs as root.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: scripts/test

  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: docker build --tag judge-relay --build-arg REVISION="$GITHUB_SHA" --build-arg SOURCE="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
      - run: docker run --rm judge-relay --version
