# Builds the files of a release. It publishes nothing: docs/internals/releasing.md.
name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    name: Debian ${{ matrix.debian }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      matrix:
        debian: [12, 13]
    container:
      image: debian:${{ matrix.debian }}
      # Buildah creates namespaces and mounts.
      options: --privileged
    defaults:
      run:
        shell: bash
    steps:
      # Without git, the checkout has no repository, and the version would not name the commit.
      - name: Install git
        run: |
          apt-get update -q
          apt-get install -y -q --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Compare the tag with the version
        if: github.ref_type == 'tag'
        run: |
          version=$(sed -n 's/^project(weir VERSION \([0-9.]*\) .*/\1/p' CMakeLists.txt)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "The tag is $GITHUB_REF_NAME, but CMakeLists.txt has the version $version." >&2
            exit 1
          fi
      - name: Build the packages and the archive
        if: matrix.debian == 12
        run: ./dev package build/files
      # The Containerfile also builds the image on Debian 13.
      - name: Build the packages and the image
        if: matrix.debian == 13
        run: |
          ./dev package --deb build/files
          ./dev image
          mv build/image/weir.*.tar build/files
      - name: Write the checksums
        working-directory: build/files
        run: sha256sum -- *weir* >SHA256SUMS.debian${{ matrix.debian }}
      - uses: actions/upload-artifact@v6
        with:
          name: weir-debian${{ matrix.debian }}
          path: build/files
          if-no-files-found: error
