CREATE TABLE golden.counters (k int PRIMARY KEY, n counter);
