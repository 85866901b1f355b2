apiVersion: v2
name: rollcall
description: A SCIM directory with Raft and webhooks
version: 0.15.0
appVersion: 0.15.0
# A node's id comes from the label apps.kubernetes.io/pod-index.
kubeVersion: '>=1.28.0-0'
