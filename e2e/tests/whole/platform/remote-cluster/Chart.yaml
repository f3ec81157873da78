apiVersion: v2
name: remote-cluster
version: 1.0.0
description: A hosted control plane and workers over SSH, with the kinds, names and notations of k0rdent's template of this name.
