//go:build !linux

package main

import "errors"

func runDense(string, string) error { return errors.New("-dense needs Linux") }
