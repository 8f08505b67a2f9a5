// Package wake tells a goroutine that it has work, without waiting for it.
package wake

// Up sends to c unless that would block. If c has a capacity of one, all calls between two receives result in a single wake-up.
func Up(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
