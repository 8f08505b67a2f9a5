//go:build !amd64 && !arm64

package vector

func available() []*kernels { return nil }
