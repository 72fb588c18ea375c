name: Acceptance

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      citus:
        description: Also test against Citus
        type: boolean

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}

jobs:
  long:
    name: Long tests against real programs (${{ matrix.shard }} of 4)
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    runs-on: ubuntu-latest
    timeout-minutes: 350
    container:
      image: node:22-bookworm
      # Some tests attach strace to a process or create a mount namespace.
      options: --init --privileged --shm-size 4g
    env:
      ETCDSCOPE_TEST_NO_SKIP: "1"
    steps:
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # The installation test clones the checkout, which belongs to another user.
      - run: git config --global --add safe.directory '*'
      - run: bash .ci/install
      - run: npm run test:acceptance -- --shard=${{ matrix.shard }}/4

  citus:
    name: Citus
    # This job is optional, because Citus comes from its maker's package repository instead of Debian's.
    if: inputs.citus || vars.TEST_CITUS == 'true'
    runs-on: ubuntu-latest
    timeout-minutes: 45
    container:
      image: node:22-bookworm
      options: --init --shm-size 4g
    env:
      ETCDSCOPE_TEST_NO_SKIP: "1"
      ETCDSCOPE_TEST_CITUS: "1"
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v4
      - run: curl --fail --silent --show-error --location https://install.citusdata.com/community/deb.sh | bash
      - run: apt-get install -y postgresql-15-citus-13.2 etcd-server etcd-client
      - run: npm run test:acceptance citus.long
