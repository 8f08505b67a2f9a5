apiVersion: v2
name: helenus
description: Apache Cassandra as one Go binary
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.27.0-0"
home: https://github.com/helenusdb/helenus
