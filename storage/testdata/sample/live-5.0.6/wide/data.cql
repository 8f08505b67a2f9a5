-- times 60
INSERT INTO golden.wide (k, c, v) VALUES (0, #, 'row # of a partition that is long enough for an index of rows') USING TIMESTAMP 1000;
-- times 3
UPDATE golden.wide USING TIMESTAMP 1000 SET s = # WHERE k = #;
-- flush
DELETE FROM golden.wide USING TIMESTAMP 2000 WHERE k = 0 AND c > 10 AND c <= 40;
UPDATE golden.wide USING TIMESTAMP 3000 SET v = 'after the deletion' WHERE k = 0 AND c = 20;
DELETE FROM golden.wide USING TIMESTAMP 2000 WHERE k = 0 AND c = 50;
DELETE FROM golden.wide USING TIMESTAMP 2000 WHERE k = 1;
