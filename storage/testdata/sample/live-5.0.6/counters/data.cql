-- times 3
UPDATE golden.counters SET n = n + # WHERE k = #;
UPDATE golden.counters SET n = n - 10 WHERE k = 2;
