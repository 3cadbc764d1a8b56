# Each part of `make nightly` runs in a job of its own, with a random seed. Its log begins with the command that repeats it.
name: nightly

on:
  schedule:
    - cron: "41 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: make nightly-parts | jq --raw-input --raw-output '"parts=\(split(" "))"' >>"$GITHUB_OUTPUT"

  part:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    runs-on: ubuntu-latest
    timeout-minutes: 300
    container:
      image: golang:1.27-bookworm # the Makefile installs packages of Debian 12
      options: --init --privileged # some suites create namespaces, and run containers
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # some suites build the last release from the history
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: make nightly PARTS="$PART"
        env:
          PART: ${{ matrix.part }}
