// Package system defines the system tables, generates their rows and answers reads of them.
//
// There are three kinds of system tables. The rows of generated tables (system, system_schema) and of virtual tables (system_views,
// system_virtual_schema) are computed when they are read. Stored tables (system_traces, system_auth, system_distributed) are kept by the
// storage engine like any other table.
//
// The package builds on the types of cql and storage, and on the types in which cluster/operations and cluster/peers/gossip
// report their state. It must not import the package cluster, which uses it. Source: org.apache.cassandra.db.SystemKeyspace,
// schema.SchemaKeyspace, tracing.TraceKeyspace, auth.AuthKeyspace, schema.SystemDistributedKeyspace, db.virtual.
package system
