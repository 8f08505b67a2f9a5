//go:build invariants || faults

package vfs

// TestBuild says that the program was built for tests. Only such a program obeys TEST_HELENUS_ROOMY_DISK and HELENUS_TINY_BUDGET.
const TestBuild = true
