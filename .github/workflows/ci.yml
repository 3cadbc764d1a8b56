name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: golang:1.27-bookworm # the Makefile installs packages of Debian 12
      options: --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # `make breaking` reads the scripts of the last release from the history
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cache
            ~/.npm
            /go/pkg/mod
          key: gate-${{ hashFiles('go.sum', 'Makefile') }}
          restore-keys: gate-
      - run: .ci/run
