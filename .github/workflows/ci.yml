# Runs .ci/run, which installs all that it needs: docs/internals/releasing.md.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    # The tests need namespaces, loop disks and firewalls, so this job uses no container.
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          # The history selects the long tests, and has the sources of earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - name: Let root read the repository
        run: sudo git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - name: Run the tests
        run: sudo .ci/run
      - name: Collect the logs
        if: failure()
        run: sudo tar --ignore-failed-read -czf "$RUNNER_TEMP/logs.tar.gz" build/test-logs
      - uses: actions/upload-artifact@v6
        if: failure()
        with:
          name: test-logs
          path: ${{ runner.temp }}/logs.tar.gz
          retention-days: 14
