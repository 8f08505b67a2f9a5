package server

// Handler creates the handler of each connection. Its methods must be safe for concurrent use.
type Handler interface {
	// NewConn is called on the connection's goroutine when a client is READY. By then c has the version, the STARTUP
	// options and the user.
	NewConn(c *Conn) ConnHandler
}

// ConnHandler handles the requests of one client.
type ConnHandler interface {
	// Serve handles a QUERY, PREPARE, EXECUTE or BATCH. It is called on the connection's goroutine, one request after
	// another. Before it returns it must either answer r (with Begin and Reply, or Error), or take it over with Detach
	// or Go. After MayStall, the next call can begin before this one has returned. A panic is answered with a server error.
	//
	// When a client sends many EXECUTE requests at once, other goroutines call Serve for some of them at the same time.
	Serve(r *Request)
	// Closed is called once, after the connection has ended and all its requests were answered.
	Closed()
}

// Authenticator authenticates clients.
type Authenticator interface {
	// Class returns the Java class name for AUTHENTICATE. Drivers only know a few.
	Class() string
	// Login checks a SASL response, nil for a null token, and returns the role's name. The error is a *cql.Error for
	// the client, who can try again.
	Login(c *Conn, token []byte) (user string, err error)
}
