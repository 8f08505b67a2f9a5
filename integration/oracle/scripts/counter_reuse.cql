--- An increment after two deletions. Cassandra shows it only after a flush, which ALTER TABLE makes.
CREATE KEYSPACE o_counter_reuse WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_counter_reuse;
CREATE TABLE c (k int PRIMARY KEY, a counter, x counter);
DELETE a FROM c WHERE k = 1;
DELETE FROM c WHERE k = 1;
ALTER TABLE c DROP x;
UPDATE c SET a = a + 2 WHERE k = 1;
SELECT * FROM c;
