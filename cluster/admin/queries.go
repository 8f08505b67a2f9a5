package admin

// These verbs show and stop the work of clients. Their handlers come from Options.Extra.
var (
	QueriesVerb     = declare[Nothing, Queries]("queries", relayedReport)
	CancelQueryVerb = declare[QueryID, Nothing]("cancelquery", logged)
	DisconnectVerb  = declare[Disconnection, Disconnected]("disconnect", logged|relayed)
)

// Queries lists the statements that a node coordinates, oldest first.
type Queries struct {
	Queries []Query `json:"queries"`
}

// Query describes a statement. Its state is "running" or "waiting".
type Query struct {
	ID        string `json:"id"`
	State     string `json:"state"`
	AgeMS     int64  `json:"age_ms"`
	Client    string `json:"client"`
	Role      string `json:"role"`
	Statement string `json:"statement"`
}

// QueryID holds the argument of cancelquery.
type QueryID struct {
	ID string `json:"id"`
}

// Disconnection selects connections by their role, by their client's address with or without a port, or by both.
type Disconnection struct {
	Client string `json:"client,omitempty"`
	Role   string `json:"role,omitempty"`
}

// Disconnected is the answer to disconnect.
type Disconnected struct {
	Connections int `json:"connections"`
}
