name: docs
on:
  release:
    types: [released]
  workflow_dispatch:
permissions: {}
concurrency: docs
jobs:
  build:
    runs-on: ubuntu-24.04
    permissions:
      contents: read
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with: {persist-credentials: false}
    - run: hack/set-repository "$GITHUB_REPOSITORY"
    - run: hack/manual site
    - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
      with: {name: site, path: site, if-no-files-found: error}
  publish:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with: {persist-credentials: false}
    - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
      with: {name: site, path: site}
    - name: Add it to the branch of the site, beside the manuals of other versions
      env:
        GH_TOKEN: ${{ github.token }}
      run: |
        gh auth setup-git
        if git ls-remote --exit-code origin gh-pages; then
          git fetch --depth=1 origin gh-pages
          git worktree add -b gh-pages pages FETCH_HEAD
        else
          git worktree add --orphan -b gh-pages pages
        fi
        cd pages
        rm -rf "./${GITHUB_REF_NAME:?}"
        cp -r ../site "./$GITHUB_REF_NAME"
        touch .nojekyll
        echo "<meta http-equiv=refresh content='0; url=$GITHUB_REF_NAME/'>" >index.html
        sed "s|](|]($GITHUB_REF_NAME/|" ../site/llms.txt >llms.txt
        git add --all
        git -c user.name=github-actions -c user.email=github-actions@users.noreply.github.com \
          commit --allow-empty --message "Manual of $GITHUB_REF_NAME"
        git push origin gh-pages
