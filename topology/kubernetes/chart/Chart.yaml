apiVersion: v2
name: claviger
description: Nodes of a Claviger federation, and its KMS v2 plugin for kube-apiserver
version: 0.4.0
appVersion: 0.4.0
