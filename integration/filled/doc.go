// Package filled brings rows to a real node in each way, until they take 70 % of its volume, and then overwrites them. It has only tests.
package filled
