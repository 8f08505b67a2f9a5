// Package wake tells a goroutine that it has work, without waiting for it.
package wake

// Up sends to c unless that would block. With room for one in c, all calls between two receives count as one.
func Up(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
