package admin

// Parts is a node that consists of several parts. Each group of admin operations declares an interface, such as Repairer. The first part
// that implements the interface carries out the operations of that group.
type Parts []any

// partOf returns the part of a node that implements the interface N. If the node has the type Parts, its elements are searched. Otherwise
// the function checks whether the node itself implements N.
func partOf[N any](node any) (part N, ok bool) {
	parts, several := node.(Parts)
	if !several {
		part, ok = node.(N)
		return part, ok
	}
	for _, p := range parts {
		if part, ok = p.(N); ok {
			break
		}
	}
	return part, ok
}

// mustPart returns the part of a node that implements the interface N. The caller relies on the node having such a part: otherwise the
// result is nil.
func mustPart[N any](node any) N {
	part, _ := partOf[N](node)
	return part
}
