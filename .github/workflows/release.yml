# A tag on main gives public images and charts, and the draft of a release. Jobs that build or test have no right to publish
# anything. Give the environment `release` required reviewers, because nothing that it pushes can be taken back. Restrict
# the tags v* by a ruleset, because whoever can create one can change this file and sign with its identity.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
concurrency: release-${{ github.ref }}
defaults:
  run:
    shell: bash
jobs:
  # The tag itself has to name this repository, because kustomize and clusterctl read its bundles and its go.mod.
  repository:
    runs-on: ubuntu-24.04
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with: {persist-credentials: false}
    - run: |
        hack/set-repository "$GITHUB_REPOSITORY"
        git diff --quiet || { echo "::error::run hack/set-repository $GITHUB_REPOSITORY, commit, and tag again"; exit 1; }

  programs:
    needs: repository
    strategy:
      matrix:
        include:
        - {platform: linux-arm64, runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-musl}
        - {platform: darwin-amd64, runner: macos-15, target: x86_64-apple-darwin}
        - {platform: darwin-arm64, runner: macos-15, target: aarch64-apple-darwin}
        - {platform: windows-amd64, runner: windows-2025, target: x86_64-pc-windows-msvc}
    runs-on: ${{ matrix.runner }}
    env:
      PLATFORM: ${{ matrix.platform }}
      TARGET: ${{ matrix.target }}
      # The runner for Windows has no assembler for aws-lc.
      AWS_LC_SYS_PREBUILT_NASM: "1"
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with: {persist-credentials: false}
    - run: mkdir -p "programs/$PLATFORM"
    - if: runner.os == 'Linux'
      run: |
        sudo apt-get update && sudo apt-get install --yes --no-remove musl-tools
        built=$(hack/build-program manager aarch64-unknown-linux-gnu)
        "$built" version
        cp "$built" "programs/$PLATFORM"
        built=$(hack/build-program snapshot aarch64-unknown-linux-gnu)
        "$built" --help
        cp "$built" "programs/$PLATFORM"
    - run: |
        built=$(hack/build-program kubectl-k0smotron "$TARGET")
        "$built" --version
        cp "$built" "programs/$PLATFORM"
    - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
      with: {name: "programs-${{ matrix.platform }}", path: programs, if-no-files-found: error}

  dist:
    needs: programs
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with: {persist-credentials: false}
    - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
      with: {pattern: programs-*, merge-multiple: true, path: "${{ runner.temp }}/programs"}
    - run: .github/as-root hack/release "$GITHUB_REF_NAME" "$RUNNER_TEMP/programs"
    - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
      with:
        name: dist
        path: |
          dist
          !dist/programs
        if-no-files-found: error
    - name: Build the images of the plugin
      run: |
        mkdir "$RUNNER_TEMP/plugin-image"
        for architecture in amd64 arm64; do
          context=$RUNNER_TEMP/plugin-$architecture
          install -D -t "$context" "dist/programs/linux-$architecture/kubectl-k0smotron"
          install -D -m 644 -t "$context/licenses" LICENSE dist/{kubectl-k0smotron.licenses.txt,rust.licenses.html}
          buildah build --platform "linux/$architecture" --file images/plugin/Dockerfile \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --tag "oci-archive:$RUNNER_TEMP/plugin-image/k0smotron-image-$architecture.tar" "$context"
        done
    - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
      with: {name: plugin-image, path: "${{ runner.temp }}/plugin-image", if-no-files-found: error}
    - run: sudo --set-home hack/test build tools helm installs from_clone rebuild released

  publish:
    needs: dist
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      contents: write
      packages: write
      id-token: write
      attestations: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with: {persist-credentials: false}
    - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
      with: {name: dist, path: dist}
    - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
      with: {name: plugin-image, path: plugin-image}
    - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2
    - name: Log in to the registry of this repository
      run: |
        # The name is not read from the files, because the job that has built them must not decide what is overwritten.
        echo "IMAGE=ghcr.io/${GITHUB_REPOSITORY,,}:$GITHUB_REF_NAME" >>"$GITHUB_ENV"
        # skopeo, buildah, cosign and Helm all read the logins of docker. A new package is private, so reading needs one too.
        docker login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<<"$GH_TOKEN"
    - name: Refuse a commit that is not on main, and a version whose image has other content
      run: |
        test "$(head -n 1 dist/images.txt)" = "$IMAGE"
        test "$(gh api "repos/$GITHUB_REPOSITORY/compare/main...$GITHUB_SHA" --jq .ahead_by)" = 0
        # The same files may be pushed again, after a later step has failed.
        if published=$(skopeo inspect --config "docker://$IMAGE" 2>refusal); then
          test "$published" = "$(skopeo inspect --config oci-archive:dist/k0smotron-image-amd64.tar)"
        else
          cat refusal
          grep --quiet --extended-regexp '(manifest|name) unknown' refusal
        fi
    - name: Push and sign images, components and charts
      id: push
      run: |
        repository=${IMAGE%:*}
        digest=$(hack/push-image dist "$IMAGE")
        cosign sign --yes --recursive "$repository@$digest"
        printf 'repository=%s\ndigest=%s\n' "$repository" "$digest" >>"$GITHUB_OUTPUT"
        # Its base changes from day to day, so a second run must not replace it.
        plugin=$repository-plugin:$GITHUB_REF_NAME
        if ! digest=$(skopeo inspect --format '{{.Digest}}' "docker://$plugin" 2>refusal); then
          grep --extended-regexp '(manifest|name) unknown' refusal
          digest=$(hack/push-image plugin-image "$plugin")
        fi
        cosign sign --yes --recursive "$repository-plugin@$digest"
        skopeo copy --preserve-digests --digestfile pushed oci-archive:dist/k0smotron-components.tar.gz \
          "docker://$repository-components:$GITHUB_REF_NAME"
        cosign sign --yes "$repository-components@$(cat pushed)"
        for chart in k0smotron k0smotron-crds k0smotron-providers; do
          charts=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/charts
          helm push "dist/$chart-${GITHUB_REF_NAME#v}.tgz" "oci://$charts" 2>&1 | tee pushed
          cosign sign --yes "$charts/$chart@$(sed -n 's/^Digest: //p' pushed)"
        done
        cosign sign-blob --yes --bundle dist/checksums.txt.sigstore.json dist/checksums.txt
    - uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
      with:
        subject-name: ${{ steps.push.outputs.repository }}
        subject-digest: ${{ steps.push.outputs.digest }}
        push-to-registry: true
    - uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
      id: attest
      with: {subject-checksums: dist/checksums.txt}
    - name: Verify it with the commands in SECURITY.md
      working-directory: dist
      run: |
        sed -n '/^...sh verify$/,/^...$/p' ../SECURITY.md | sed '1d;$d' >../verify.sh
        test -s ../verify.sh
        bash -euxo pipefail ../verify.sh
    - name: Draft the release
      env:
        PROVENANCE: ${{ steps.attest.outputs.bundle-path }}
      run: |
        cp "$PROVENANCE" dist/provenance.intoto.jsonl
        prerelease=false
        [[ $GITHUB_REF_NAME != *-* ]] || prerelease=true
        gh release create "$GITHUB_REF_NAME" dist/* --draft --verify-tag --generate-notes --prerelease="$prerelease"
