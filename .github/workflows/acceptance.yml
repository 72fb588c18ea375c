name: Acceptance

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      day:
        description: Run the suites of this day instead of today's, such as Mon
        type: string
      citus:
        description: Also test against Citus
        type: boolean

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}

jobs:
  plan:
    name: Choose the suites of the day
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      suites: ${{ steps.choose.outputs.suites }}
    steps:
      - uses: actions/checkout@v7
      - id: choose
        env:
          DAY: ${{ inputs.day }}
        run: |
          suites="$(jq --compact-output --arg day "${DAY:-$(date +%a)}" '.nightly | map(select(.day == $day))' .ci/suites.json)"
          echo "suites=$suites" >>"$GITHUB_OUTPUT"

  long:
    name: Long tests (${{ matrix.suite.name }})
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.plan.outputs.suites) }}
    runs-on: ubuntu-latest
    timeout-minutes: 350
    container:
      image: node:26-bookworm
      # Some tests attach strace to a process or create a mount namespace.
      options: --init --privileged --shm-size 4g
    env:
      ETCDSCOPE_TEST_NO_SKIP: "1"
    steps:
      - uses: actions/checkout@v7
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # The installation test clones the checkout, which belongs to another user.
      - run: git config --global --add safe.directory '*'
      - run: bash .ci/install
      - name: Run the suite
        shell: bash
        # This is shorter than the job's limit, so that the log of a suite that hangs is uploaded too.
        timeout-minutes: 330
        env:
          SUITE: ${{ matrix.suite.command }}
        run: bash -c "$SUITE" 2>&1 | tee .cache/nightly.log
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.suite.name }}
          include-hidden-files: true
          path: |
            .cache/nightly.log
            .cache/test-results
            .cache/recordings

  citus:
    name: Citus
    # This job is optional, because Citus comes from its maker's package repository instead of Debian's.
    if: inputs.citus || vars.TEST_CITUS == 'true'
    runs-on: ubuntu-latest
    timeout-minutes: 45
    container:
      image: node:26-bookworm
      options: --init --shm-size 4g
    env:
      ETCDSCOPE_TEST_NO_SKIP: "1"
      ETCDSCOPE_TEST_CITUS: "1"
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
      - run: curl --fail --silent --show-error --location https://install.citusdata.com/community/deb.sh | bash
      - run: apt-get install -y postgresql-15-citus-13.6 etcd-server etcd-client
      - run: mkdir -p .cache && npm run test:acceptance tests/acceptance/citus.long 2>&1 | tee .cache/nightly.log
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: citus
          include-hidden-files: true
          path: |
            .cache/nightly.log
            .cache/test-results
