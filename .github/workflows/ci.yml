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
    # A fresh Debian, on which scripts/test installs what it needs. The container refuses user namespaces.
    container:
      image: debian:bookworm
      options: --init --shm-size 5g
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # The files belong to the runner's user, and the container runs as root.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: scripts/test

  compose:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Generate the secrets
        run: |
          for name in POSTGRES_PASSWORD HENG_SK CALLBACK_KEY JUDGER_SANDBOX_TOKEN JUDGE_RELAY_ADMIN_TOKEN; do
            echo "$name=$(openssl rand -hex 32)"
          done >.env
      - name: Build both images
        run: docker compose build --build-arg REVISION="$GITHUB_SHA" --build-arg SOURCE="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - run: docker compose up --wait --wait-timeout 300
      - name: Judge a program in each language
        run: RELAY=http://127.0.0.1:8080 TOKEN=$(sed -n 's/^JUDGE_RELAY_ADMIN_TOKEN=//p' .env) scripts/check-languages
      - name: Check that no log shows a secret
        run: |
          docker compose logs >compose.log
          if cut -d = -f 2 .env | grep --quiet --fixed-strings --file - compose.log; then exit 1; fi
      - if: failure()
        run: docker compose ps --all && docker compose logs --tail 200
