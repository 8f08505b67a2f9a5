package schema

import "sync"

// lazy caches a value that is derived from immutable data, and computes it on first use. A nil *lazy caches nothing.
type lazy[T any] struct {
	once  sync.Once
	value T
}

func (l *lazy[T]) get(derive func() T) T {
	if l == nil {
		return derive()
	}
	l.once.Do(func() { l.value = derive() })
	return l.value
}
