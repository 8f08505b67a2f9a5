name: Nightly

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # A job may take at most six hours, so each target of make nightly gets a job of its own.
  list:
    runs-on: ubuntu-24.04
    outputs:
      targets: ${{ steps.list.outputs.targets }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        run: echo "targets=$(make -s nightly-targets | jq -Rc 'split(" ")')" >>"$GITHUB_OUTPUT"

  nightly:
    needs: list
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        target: ${{ fromJSON(needs.list.outputs.targets) }}
    env:
      NIGHTLY: ${{ matrix.target }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the tests of upgrades build older commits
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache-dependency-path: "**/go.sum"
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 17
      - uses: actions/setup-python@v6
        with:
          python-version: "3.11"
      - uses: mamba-org/setup-micromamba@v2
      - name: Allow the namespaces in which the manual's commands are tested
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - if: matrix.target == 'instructions'
        run: sudo apt-get install -y valgrind strace
      - if: matrix.target == 'platforms'
        run: sudo apt-get update && sudo apt-get install -y wine wine64 binutils-mingw-w64 qemu-user
      - if: matrix.target == 'release-test'
        run: sudo apt-get update && sudo apt-get install -y rpm buildah debootstrap debian-archive-keyring
      - if: matrix.target != 'kubernetes' && matrix.target != 'release-test'
        run: make nightly
      # These two targets need root. Ubuntu's sources have the tools of the image only for the runner's own processor.
      - if: matrix.target == 'kubernetes' || matrix.target == 'release-test'
        run: |
          sudo git config --system --add safe.directory '*'
          sudo -E env "PATH=$PATH" make nightly TARGETS=linux/amd64
      - name: Keep the seeds and inputs that have failed
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: failed-${{ matrix.target }}
          path: |
            **/testdata/failed-seeds.txt
            **/testdata/fuzz/
