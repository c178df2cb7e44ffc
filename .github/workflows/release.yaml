name: Release

# Start it on a version tag. CONTRIBUTING.md describes the inputs.
on:
  workflow_dispatch:
    inputs:
      name:
        description: Name of the package with the server and the CLI
        required: true
      scope:
        description: Scope of the libraries, with its @
      registry:
        description: URL of the registry
        required: true

permissions:
  contents: read

concurrency: release

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    # ci.yaml explains this setup.
    container:
      image: node:26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Check that the tag names the version
        run: test "$GITHUB_REF" = "refs/tags/v$(node -p 'require("./package.json").version')"
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: chown -R root:root .
      - run: npm run release
      - run: DT_RELEASE_DIR=release bash .ci/run --full
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: release

  # A rerun of this job resumes with the same tarballs.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    environment: release
    permissions:
      contents: write
      # For trusted publishing, in which npm exchanges this job's identity for a short-lived token.
      id-token: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: release
      - run: >-
          npm run release:publish -- --name "$NAME" --scope "$SCOPE" --registry "$REGISTRY"
          --repository "git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
        env:
          NAME: ${{ inputs.name }}
          SCOPE: ${{ inputs.scope }}
          REGISTRY: ${{ inputs.registry }}
      - run: awk '/^## / { section++ } section == 1' CHANGELOG.md | gh release create "$GITHUB_REF_NAME" release/* --verify-tag --notes-file -
        env:
          GH_TOKEN: ${{ github.token }}
