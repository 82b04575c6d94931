name: Upkeep

on:
  schedule:
    # Mondays. GitHub delays or drops jobs at the full hour.
    - cron: '23 4 * * 1'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    name: ${{ matrix.check }}
    strategy:
      fail-fast: false
      matrix:
        check: [advisories, libraries, tags, downloads, programs]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: npm run setup
      - run: sudo node_modules/.bin/node scripts/upkeep.ts programs
        if: matrix.check == 'programs'
      - run: npm run upkeep -- ${{ matrix.check }}
        if: matrix.check != 'programs'
