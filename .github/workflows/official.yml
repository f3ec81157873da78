# Tests what users run: the official k0s binaries and images, and kind.
name: official
on:
  schedule:
  - cron: 23 3 * * 1
  workflow_dispatch:
permissions:
  contents: read
concurrency: official
defaults:
  run: {shell: bash}
jobs:
  scenario:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        k0s: [v1.36.3+k0s.0]
        scenario: [hosted, machines, operation, snapshots, drill]
        include:
        - {k0s: v1.35.7+k0s.0, scenario: smoke}
    env:
      VERSION: ${{ matrix.k0s }}
      NEXT: v1.36.3+k0s.2
      SCENARIO: ${{ matrix.scenario }}
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with: {persist-credentials: false}
    # The tests could download k0s themselves, but would fall back to the stand-in if that failed.
    - name: Download k0s
      working-directory: ${{ runner.temp }}
      run: |
        for version in "$VERSION" "$NEXT"; do
          curl -fsSL --retry 3 --remote-name-all \
            "https://github.com/k0sproject/k0s/releases/download/$version/"{"k0s-$version-amd64",sha256sums.txt}
          sha256sum --check --ignore-missing sha256sums.txt
          chmod +x "k0s-$version-amd64"
        done
        docker pull "quay.io/k0sproject/k0s:${VERSION/+/-}"
        docker save --output k0s.tar "quay.io/k0sproject/k0s:${VERSION/+/-}"
    - name: Run the scenario
      run: |
        .github/as-root env K0SMOTRON_SCENARIO="$SCENARIO" K0S_IMAGE="$RUNNER_TEMP/k0s.tar" \
          K0S_BINARY="$RUNNER_TEMP/k0s-$VERSION-amd64" K0S_BINARY_NEXT="$RUNNER_TEMP/k0s-$NEXT-amd64" \
          hack/test build tools whole
  kind:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with: {persist-credentials: false}
    - run: kind create cluster --wait 5m
    - name: Run hack/install and the plugin with the commands in README.md
      run: |
        mkdir "$RUNNER_TEMP/bin" && PATH=$RUNNER_TEMP/bin:$PATH
        curl -fsSLo "$RUNNER_TEMP/bin/clusterctl" https://github.com/kubernetes-sigs/cluster-api/releases/download/v1.14.2/clusterctl-linux-amd64
        chmod +x "$RUNNER_TEMP/bin/clusterctl"
        awk '/^...sh run$/ { found = 1; next } /^```$/ { found = 0 } found' README.md >"$RUNNER_TEMP/readme.sh"
        grep -q '^hack/install' "$RUNNER_TEMP/readme.sh"
        bash -eux "$RUNNER_TEMP/readme.sh"
    - run: kubectl k0smotron up --workers 1 -- kubectl get nodes
    - if: failure()
      run: |
        kubectl get pods,events --all-namespaces
        kubectl logs --namespace k0smotron deployment/k0smotron-controller-manager-control-plane
