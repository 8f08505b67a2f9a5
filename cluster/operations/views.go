package operations

// ViewOutcome is how the check of a view has ended.
type ViewOutcome string

// These are the outcomes of a check.
const (
	ViewAgrees       ViewOutcome = "agrees"
	ViewRebuilt      ViewOutcome = "rebuilt"
	ViewDiffersAgain ViewOutcome = "differs again"
)

// ViewState is what a node knows about the checks of a view.
type ViewState struct {
	Keyspace string `json:"keyspace"`
	Name     string `json:"name"`
	// Agreed is when the view last agreed with its table, in Unix milliseconds, or 0.
	Agreed int64 `json:"agreed,omitempty"`
	// Differs says that a check has found a difference since then. Late says that a check has been due for over a day.
	Differs bool `json:"differs,omitempty"`
	Late    bool `json:"late,omitempty"`
	// Failure says why the node's last attempt at a check has failed, or is empty.
	Failure string `json:"failure,omitempty"`
}
