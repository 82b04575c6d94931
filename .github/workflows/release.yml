name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

jobs:
  # These tests have never passed on a hosted runner. Once they have, set this variable in the repository's settings.
  test:
    if: vars.RELEASE_NEEDS_TESTS == 'true'
    uses: ./.github/workflows/ci.yml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: scripts/release/build.sh "$GITHUB_REF_NAME" "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases" "$RUNNER_TEMP/release"
      - run: scripts/release/try.sh "$RUNNER_TEMP/release"
      - if: failure()
        run: tail -n 200 /tmp/kith-*/*.log
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: ${{ runner.temp }}/release
          if-no-files-found: error
          compression-level: 0
          retention-days: 7

  # The runners are real hosts, with systemd, Docker and internet. This job has not run yet, so a release does not wait for it.
  install:
    name: install on ${{ matrix.system }}
    needs: build
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 45
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - run: sudo sh files/install.sh
      # The installer only orders the stack, and the self-test refuses to start without it.
      - run: sudo kith stack --wait
      # Without Docker, the self-test would skip its steps for containers, and pass.
      - run: sudo kith stack --json | jq -e '.engine.present and .hosts[0].runtime == "docker"'
      - run: sudo kith doctor --try
      - if: failure()
        run: sudo journalctl --unit kith --no-pager --lines 500

  # Only this job can write to the repository and read the key.
  publish:
    needs: [test, build]
    if: ${{ !cancelled() && needs.build.result == 'success' && contains(fromJSON('["success", "skipped"]'), needs.test.result) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          # publish.sh compares the tag with all others.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: ${{ runner.temp }}/release
      - run: scripts/release/publish.sh "$GITHUB_REF_NAME" "$RUNNER_TEMP/release"
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          RELEASE_SIGNING_KEY: ${{ secrets.RELEASE_SIGNING_KEY }}
