CREATE TABLE golden.many_partitions (k int PRIMARY KEY, again int, v int) WITH compaction = {'class': 'SizeTieredCompactionStrategy', 'min_threshold': 6};
