package origin

import "github.com/apache/cassandra-gocql-driver/v2"

// Session returns the session in use.
func (c *Cluster) Session() *gocql.Session { return c.session() }

// HasLostNode is hasLostNode.
var HasLostNode = hasLostNode
