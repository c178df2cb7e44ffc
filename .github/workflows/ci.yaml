name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # .ci/run installs Debian's packages. The tests mount small disks and create network namespaces.
    container:
      image: node:26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with:
          # The upgrade tests build earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      # git rejects a repository that belongs to another user.
      - run: chown -R root:root .
      - run: bash .ci/run

  # This job has never run.
  macos:
    runs-on: macos-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm test
      - run: npm run release
      - name: Install the package
        run: |
          mkdir "$RUNNER_TEMP/app" && cd "$RUNNER_TEMP/app" && npm init -y
          npm install "$GITHUB_WORKSPACE/release/dt-$(node -p 'require(process.env.GITHUB_WORKSPACE + "/package.json").version').tgz"
          node_modules/.bin/dt --version
      - run: npm run vendor "$RUNNER_TEMP/app" rpc
