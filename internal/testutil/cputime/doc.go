// Package cputime gives tests and benchmarks the processor time of their process, which depends less on other processes than the elapsed
// time does.
package cputime
