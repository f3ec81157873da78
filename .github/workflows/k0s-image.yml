# Publishes images/k0s for each release of k0s that has no such image yet; see docs/hosted/sizing.md#the-recommended-k0s-image. A published tag is
# never replaced, because nodes would not pull it again. As in release.yml, the jobs that build cannot publish.
name: k0s-image
on:
  schedule:
  - cron: "17 4 * * *"
  workflow_dispatch:
permissions: {}
concurrency: k0s-image
defaults:
  run:
    shell: bash
env:
  OFFICIAL: quay.io/k0sproject/k0s
jobs:
  missing:
    runs-on: ubuntu-24.04
    permissions:
      packages: read
    outputs:
      tags: ${{ steps.compare.outputs.tags }}
    steps:
    - id: compare
      env:
        GH_TOKEN: ${{ github.token }}
      run: |
        docker login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<<"$GH_TOKEN"
        skopeo list-tags "docker://$OFFICIAL" >official
        if ! skopeo list-tags "docker://ghcr.io/${GITHUB_REPOSITORY,,}/k0s-unpacked" >ours 2>refusal; then
          cat refusal
          grep --quiet --extended-regexp 'name unknown|not known to registry|StatusCode: 404|404 Not Found' refusal
          echo '{"Tags": []}' >ours
        fi
        tags=$(jq --compact-output --slurp '.[0].Tags - .[1].Tags
          | map(select(capture("^v1[.](?<minor>[0-9]+)[.][0-9]+-k0s[.][0-9]+$").minor | tonumber >= 36))' official ours)
        echo "tags=$tags" >>"$GITHUB_OUTPUT"

  build:
    needs: missing
    if: needs.missing.outputs.tags != '[]'
    strategy:
      fail-fast: false
      matrix:
        tag: ${{ fromJSON(needs.missing.outputs.tags) }}
        architecture: [amd64, arm64]
    runs-on: ${{ matrix.architecture == 'arm64' && 'ubuntu-24.04-arm' || 'ubuntu-24.04' }}
    permissions:
      contents: read
    env:
      TAG: ${{ matrix.tag }}
      # hack/push-image looks for this name.
      ARCHIVE: k0smotron-image-${{ matrix.architecture }}.tar
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with: {persist-credentials: false}
    - run: |
        sudo apt-get update && sudo apt-get install --yes --no-remove buildah
        sudo buildah build --build-arg "K0S_IMAGE=$OFFICIAL:$TAG" --tag "oci-archive:$ARCHIVE" \
          --build-arg "$(sed -n 's/^ARG BUILDER=/BUILDER=/p' Dockerfile)" \
          --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" images/k0s
    - name: Check that the binaries in the archive have the time of k0s, which would copy them otherwise, and that any user can launch it
      run: |
        container=$(sudo buildah from --quiet "oci-archive:$ARCHIVE")
        sudo buildah run --user 54321 "$container" k0s-launcher sh -ec 'k0s version; stat -c %y /usr/local/bin/k0s /usr/local/lib/k0s/*' | tee found
        test "$(head -n 1 found)" = "${TAG/-k0s/+k0s}"
        test "$(sed 1d found | sort -u | wc -l)" = 1
    - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
      with: {name: "${{ matrix.tag }}-${{ matrix.architecture }}", path: "${{ env.ARCHIVE }}", if-no-files-found: error}

  publish:
    needs: [missing, build]
    # A version that fails to build must not hold back the others.
    if: ${{ !cancelled() && needs.build.result != 'skipped' && github.ref == 'refs/heads/main' }}
    strategy:
      fail-fast: false
      matrix:
        tag: ${{ fromJSON(needs.missing.outputs.tags) }}
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      contents: read
      packages: write
      id-token: write
    env:
      GH_TOKEN: ${{ github.token }}
      TAG: ${{ matrix.tag }}
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with: {persist-credentials: false}
    - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
      with: {pattern: "${{ matrix.tag }}-*", merge-multiple: true, path: dist}
    - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2
    - name: Push and sign it, if both architectures were built
      run: |
        ls dist/k0smotron-image-{amd64,arm64}.tar
        repository=ghcr.io/${GITHUB_REPOSITORY,,}/k0s-unpacked
        docker login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<<"$GH_TOKEN"
        if skopeo inspect --raw "docker://$repository:$TAG" >/dev/null 2>refusal; then
          echo "$repository:$TAG exists, and is never replaced" >&2
          exit 1
        fi
        cat refusal
        grep --quiet --extended-regexp '(manifest|name) unknown' refusal
        digest=$(hack/push-image dist "$repository:$TAG")
        cosign sign --yes --recursive "$repository@$digest"
