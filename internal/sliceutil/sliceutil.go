// Package sliceutil has the loops over a slice that package slices lacks. Each function goes through the slice in order and
// leaves it as it is.
package sliceutil

import "slices"

// Map returns what f makes of each element. The result is never nil.
func Map[T, U any](list []T, f func(T) U) []U {
	return Append(make([]U, 0, len(list)), list, f)
}

// Append appends what f makes of each element to dst. A nil dst stays nil if list is empty.
func Append[T, U any](dst []U, list []T, f func(T) U) []U {
	for _, x := range list {
		dst = append(dst, f(x))
	}
	return dst
}

// Filter returns the matching elements in a new slice, or nil if there are none.
func Filter[T any](list []T, match func(T) bool) (out []T) {
	for _, x := range list {
		if match(x) {
			out = append(out, x)
		}
	}
	return out
}

// Find returns the first matching element, or nil.
func Find[T any](list []*T, match func(*T) bool) *T {
	if i := slices.IndexFunc(list, match); i >= 0 {
		return list[i]
	}
	return nil
}

// All reports whether every element matches. It is true of an empty list.
func All[T any](list []T, match func(T) bool) bool {
	return !slices.ContainsFunc(list, func(x T) bool { return !match(x) })
}

// Count returns the number of matching elements.
func Count[T any](list []T, match func(T) bool) (n int) {
	for _, x := range list {
		if match(x) {
			n++
		}
	}
	return n
}

// Sum adds up what f returns for each element.
func Sum[T any, N ~int | ~int64](list []T, f func(T) N) (sum N) {
	for _, x := range list {
		sum += f(x)
	}
	return sum
}
