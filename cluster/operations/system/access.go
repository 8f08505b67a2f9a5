package system

// Access holds the data for the virtual tables that show the auth caches and CIDR filtering.
type Access struct {
	// These fields list the role names that have an entry in a cache. Roles is for the role cache, Credentials for the credentials cache,
	// and Networks for the network permissions cache.
	Roles, Credentials, Networks []string
	// Permissions maps each cached role to the resources on which the role has permissions.
	Permissions map[string][]string
	Counts      map[string]int64
	// Latencies holds the percentiles 50, 95, 99, 99.9 and 100.
	Latencies map[string][5]int64
}

func cachedRoles(of func(Access) []string) func(Source, func(record)) {
	return func(s Source, yield func(record)) {
		for _, role := range of(s.Access()) {
			// The empty role stands for an anonymous client, and is not listed.
			if role != "" {
				yield(record{"role": text(role)})
			}
		}
	}
}

func cachedPermissions(s Source, yield func(record)) {
	for role, resources := range s.Access().Permissions {
		for _, r := range resources {
			yield(record{"role": text(role), "resource": text(r)})
		}
	}
}

func cidrCounts(s Source, yield func(record)) {
	for name, n := range s.Access().Counts {
		yield(record{"name": text(name), "value": long(n)})
	}
}

func cidrLatencies(s Source, yield func(record)) {
	for name, values := range s.Access().Latencies {
		r := record{"name": text(name)}
		for i, column := range [...]string{"p50th", "p95th", "p99th", "p999th", "max"} {
			r[column] = double(float64(values[i]))
		}
		yield(r)
	}
}
