"""Measures how many requests fail while one of three nodes is sick, on Helenus and on Cassandra, for make bench-sick."""
