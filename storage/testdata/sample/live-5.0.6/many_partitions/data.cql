-- times 40
INSERT INTO golden.many_partitions (k, again, v) VALUES (#, 1, #) USING TIMESTAMP 1000;
-- flush
ALTER TABLE golden.many_partitions DROP again USING TIMESTAMP 1500;
ALTER TABLE golden.many_partitions ADD again int;
UPDATE golden.many_partitions USING TIMESTAMP 2000 SET again = 2 WHERE k = 7;
