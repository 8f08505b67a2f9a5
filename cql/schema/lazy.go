package schema

import "sync"

// lazy keeps what is derived from immutable data, once somebody has asked for it. A nil one keeps nothing.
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
