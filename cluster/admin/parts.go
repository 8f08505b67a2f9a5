package admin

// Parts lets several values together act as the node of a Server. Each group of admin operations declares an interface, such as Repairer.
// The first element that implements a group's interface carries out the operations of that group.
type Parts []any

// partOf returns a value that implements the interface N. If the parameter "node" has the type Parts, the function searches its elements.
// Otherwise the function checks whether "node" itself implements N.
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

// mustPart is like partOf, for callers that are sure that the node implements the interface N. If they are wrong, the result is nil.
func mustPart[N any](node any) N {
	part, _ := partOf[N](node)
	return part
}
