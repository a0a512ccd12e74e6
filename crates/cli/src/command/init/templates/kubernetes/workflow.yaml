# Delivers each commit on main. After an approval, run the workflow again.
#
# The runner needs `vaultyard`, a kubeconfig and the password file that vaultyard.yaml names. If pipeline.yaml has a
# `store`, it needs credentials for it; otherwise it must run as the user who owns the pipeline's state directory.
name: deliver
on:
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
concurrency: deliver
jobs:
  deliver:
    # A release from another branch would make main look outdated.
    if: github.ref == 'refs/heads/main'
    runs-on: self-hosted
    steps:
    - uses: actions/checkout@v4
      with:
        # The history shows the authors of a release, who cannot approve it.
        fetch-depth: 0
    # Exit code 5 means that the release is waiting, for example for an approval.
    - run: vaultyard deliver || [ $? = 5 ]
