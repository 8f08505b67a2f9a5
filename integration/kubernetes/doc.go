// Package kubernetes tests the Helm chart, the calls of cass-operator and the pod of Bitnami's chart. The tests need the
// build tag kubernetes: see make chart and make kubernetes.
//
// etcd, the API server, the controllers, the scheduler and Helm are real. A stand-in for the kubelet runs each pod in the
// image's root folder and in namespaces of its own, and also plays the name server and the provisioner of volumes.
package kubernetes
