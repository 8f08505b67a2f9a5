//go:build !invariants && !faults

package storage

// tinyBudgetAllowed says that the program was built for tests, and so obeys HELENUS_TINY_BUDGET.
const tinyBudgetAllowed = false
