package harness

import "os"

// RoomyDisk is the environment variable with which package vfs reports ample free space on real disks. Without it, the tests' nodes would
// refuse writes and fail their checkups on a machine whose disk is nearly full. Tests of full disks use vfs.Mem, which ignores it.
// Only a program with the build tag "invariants" or "faults" reads the variable.
const RoomyDisk = "TEST_HELENUS_ROOMY_DISK"

// Each program that imports the harness gets the variable, and so do the processes that it starts.
var _ = os.Setenv(RoomyDisk, "1")
