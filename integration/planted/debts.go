package main

const (
	debts    = "cluster/metadata/debt.go"
	delivery = "cluster/topology/handover/deliver.go"
	handover = "./cluster/topology/handover"
)

// debtBugs break the rule that a node removes only rows which their owners have received.
var debtBugs = []bug{
	{"owed: a cleanup removes owed rows", mover + "cleanup.go", "metadata.Owed, metadata.Doubtful, metadata.Delivered", "metadata.Doubtful", handover, "TestLateDelivery"},
	{"owed: a removal counts as a decommission", "cluster/topology/membership/verbs.go", "if !mb.streamedOut.Load() {", "if false {", nodes, "TestRemovalIsNoDecommission"},
	{"owed: a removed node cleans up", mover + "cleanup.go", " || s.IsOut(d.Self)", "", nodes, "TestCleanupOnRemovedNode"},
	{"owed: rows of dead owners get no snapshot", mover + "cleanup.go", "d.saveOwnerless(ctx, t)", "error(nil)", nodes, "TestCleanupBesideDownOwner"},
	{"owed: rows of a removed replica get no snapshot", mover + "ownerless.go", "return s.IsLost(n.ID)", "return false", nodes, "TestCleanupBesideDeadReplica"},
	{"owed: tombstones are purged before the delivery", debts, "return len(s.Debts) > 0 &&", "return len(s.Debts) < 0 &&", handover, "TestLateDelivery"},
	{"owed: an owner that is down counts as served", delivery, "len(d.down) == 0 && ", "", handover, "TestLateDelivery"},
	{"owed: a move ignores the former replicas", mover + "bootstrap.go", "Parts: d.owedParts(s, m), ", "", handover, "TestReplacementCopiesOwedRows"},
	{"owed: views keep the rows that were deleted meanwhile", "cluster/requests/replica/views.go", "r.cluster.Owes(view.Keyspace)", "false", handover, "TestDeliveryCorrectsViews"},
	{"owed: the owners do not sync", delivery, "k.o.Cluster.Sync(ctx, n)", "ctx.Err()", nodes, "TestDeliverySurvivesPowerCut"},
	{"owed: old rows without a record are delivered", delivery, "Preview: d.stage == metadata.Doubtful, ", "", nodes, "TestUnrecordedHandOver"},
}
