--- Consistency levels of transactions, and of other statements on their tables.
CREATE KEYSPACE o_six_tx_levels WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_six_tx_levels;
CREATE TABLE f (k int PRIMARY KEY, v int) WITH transactional_mode = 'full';
CREATE TABLE m (k int PRIMARY KEY, v int) WITH transactional_mode = 'mixed_reads';
INSERT INTO f (k, v) VALUES (1, 1);
INSERT INTO m (k, v) VALUES (1, 1);
-- consistency ANY
BEGIN TRANSACTION SELECT * FROM f WHERE k = 1; COMMIT TRANSACTION;
-- consistency ONE
BEGIN TRANSACTION SELECT * FROM f WHERE k = 1; COMMIT TRANSACTION;
-- consistency TWO
BEGIN TRANSACTION SELECT * FROM f WHERE k = 1; COMMIT TRANSACTION;
-- consistency THREE
BEGIN TRANSACTION SELECT * FROM f WHERE k = 1; COMMIT TRANSACTION;
-- consistency QUORUM
BEGIN TRANSACTION SELECT * FROM f WHERE k = 1; COMMIT TRANSACTION;
-- consistency ALL
BEGIN TRANSACTION SELECT * FROM f WHERE k = 1; COMMIT TRANSACTION;
-- consistency LOCAL_QUORUM
BEGIN TRANSACTION SELECT * FROM f WHERE k = 1; COMMIT TRANSACTION;
-- consistency EACH_QUORUM
BEGIN TRANSACTION SELECT * FROM f WHERE k = 1; COMMIT TRANSACTION;
-- consistency SERIAL
BEGIN TRANSACTION SELECT * FROM f WHERE k = 1; COMMIT TRANSACTION;
-- consistency LOCAL_SERIAL
BEGIN TRANSACTION SELECT * FROM f WHERE k = 1; COMMIT TRANSACTION;
-- consistency LOCAL_ONE
BEGIN TRANSACTION SELECT * FROM f WHERE k = 1; COMMIT TRANSACTION;
-- consistency ANY
BEGIN TRANSACTION UPDATE f SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency ONE
BEGIN TRANSACTION UPDATE f SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency TWO
BEGIN TRANSACTION UPDATE f SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency THREE
BEGIN TRANSACTION UPDATE f SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency QUORUM
BEGIN TRANSACTION UPDATE f SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency ALL
BEGIN TRANSACTION UPDATE f SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency LOCAL_QUORUM
BEGIN TRANSACTION UPDATE f SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency EACH_QUORUM
BEGIN TRANSACTION UPDATE f SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency SERIAL
BEGIN TRANSACTION UPDATE f SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency LOCAL_SERIAL
BEGIN TRANSACTION UPDATE f SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency LOCAL_ONE
BEGIN TRANSACTION UPDATE f SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency ANY
BEGIN TRANSACTION SELECT * FROM m WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency ONE
BEGIN TRANSACTION SELECT * FROM m WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency TWO
BEGIN TRANSACTION SELECT * FROM m WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency THREE
BEGIN TRANSACTION SELECT * FROM m WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency QUORUM
BEGIN TRANSACTION SELECT * FROM m WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency ALL
BEGIN TRANSACTION SELECT * FROM m WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency LOCAL_QUORUM
BEGIN TRANSACTION SELECT * FROM m WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency EACH_QUORUM
BEGIN TRANSACTION SELECT * FROM m WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency SERIAL
BEGIN TRANSACTION SELECT * FROM m WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency LOCAL_SERIAL
BEGIN TRANSACTION SELECT * FROM m WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency LOCAL_ONE
BEGIN TRANSACTION SELECT * FROM m WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- consistency ANY
UPDATE f SET v = 1 WHERE k = 1;
-- consistency ONE
UPDATE f SET v = 1 WHERE k = 1;
-- consistency TWO
UPDATE f SET v = 1 WHERE k = 1;
-- consistency THREE
UPDATE f SET v = 1 WHERE k = 1;
-- consistency QUORUM
UPDATE f SET v = 1 WHERE k = 1;
-- consistency ALL
UPDATE f SET v = 1 WHERE k = 1;
-- consistency LOCAL_QUORUM
UPDATE f SET v = 1 WHERE k = 1;
-- consistency EACH_QUORUM
UPDATE f SET v = 1 WHERE k = 1;
-- consistency SERIAL
UPDATE f SET v = 1 WHERE k = 1;
-- consistency LOCAL_SERIAL
UPDATE f SET v = 1 WHERE k = 1;
-- consistency LOCAL_ONE
UPDATE f SET v = 1 WHERE k = 1;
-- consistency ANY
UPDATE m SET v = 1 WHERE k = 1;
-- consistency ONE
UPDATE m SET v = 1 WHERE k = 1;
-- consistency TWO
UPDATE m SET v = 1 WHERE k = 1;
-- consistency THREE
UPDATE m SET v = 1 WHERE k = 1;
-- consistency QUORUM
UPDATE m SET v = 1 WHERE k = 1;
-- consistency ALL
UPDATE m SET v = 1 WHERE k = 1;
-- consistency LOCAL_QUORUM
UPDATE m SET v = 1 WHERE k = 1;
-- consistency EACH_QUORUM
UPDATE m SET v = 1 WHERE k = 1;
-- consistency SERIAL
UPDATE m SET v = 1 WHERE k = 1;
-- consistency LOCAL_SERIAL
UPDATE m SET v = 1 WHERE k = 1;
-- consistency LOCAL_ONE
UPDATE m SET v = 1 WHERE k = 1;
-- consistency ANY
SELECT * FROM f WHERE k = 1;
-- consistency ONE
SELECT * FROM f WHERE k = 1;
-- consistency TWO
SELECT * FROM f WHERE k = 1;
-- consistency THREE
SELECT * FROM f WHERE k = 1;
-- consistency QUORUM
SELECT * FROM f WHERE k = 1;
-- consistency ALL
SELECT * FROM f WHERE k = 1;
-- consistency LOCAL_QUORUM
SELECT * FROM f WHERE k = 1;
-- consistency EACH_QUORUM
SELECT * FROM f WHERE k = 1;
-- consistency SERIAL
SELECT * FROM f WHERE k = 1;
-- consistency LOCAL_SERIAL
SELECT * FROM f WHERE k = 1;
-- consistency LOCAL_ONE
SELECT * FROM f WHERE k = 1;
-- consistency ANY
SELECT * FROM m WHERE k = 1;
-- consistency ONE
SELECT * FROM m WHERE k = 1;
-- consistency TWO
SELECT * FROM m WHERE k = 1;
-- consistency THREE
SELECT * FROM m WHERE k = 1;
-- consistency QUORUM
SELECT * FROM m WHERE k = 1;
-- consistency ALL
SELECT * FROM m WHERE k = 1;
-- consistency LOCAL_QUORUM
SELECT * FROM m WHERE k = 1;
-- consistency EACH_QUORUM
SELECT * FROM m WHERE k = 1;
-- consistency SERIAL
SELECT * FROM m WHERE k = 1;
-- consistency LOCAL_SERIAL
SELECT * FROM m WHERE k = 1;
-- consistency LOCAL_ONE
SELECT * FROM m WHERE k = 1;
-- consistency ANY
SELECT * FROM f;
-- consistency ONE
SELECT * FROM f;
-- consistency TWO
SELECT * FROM f;
-- consistency THREE
SELECT * FROM f;
-- consistency QUORUM
SELECT * FROM f;
-- consistency ALL
SELECT * FROM f;
-- consistency LOCAL_QUORUM
SELECT * FROM f;
-- consistency EACH_QUORUM
SELECT * FROM f;
-- consistency SERIAL
SELECT * FROM f;
-- consistency LOCAL_SERIAL
SELECT * FROM f;
-- consistency LOCAL_ONE
SELECT * FROM f;
-- consistency ANY
UPDATE f SET v = 1 WHERE k = 1 IF v = 1;
-- consistency ONE
UPDATE f SET v = 1 WHERE k = 1 IF v = 1;
-- consistency TWO
UPDATE f SET v = 1 WHERE k = 1 IF v = 1;
-- consistency THREE
UPDATE f SET v = 1 WHERE k = 1 IF v = 1;
-- consistency QUORUM
UPDATE f SET v = 1 WHERE k = 1 IF v = 1;
-- consistency ALL
UPDATE f SET v = 1 WHERE k = 1 IF v = 1;
-- consistency LOCAL_QUORUM
UPDATE f SET v = 1 WHERE k = 1 IF v = 1;
-- consistency EACH_QUORUM
UPDATE f SET v = 1 WHERE k = 1 IF v = 1;
-- consistency SERIAL
UPDATE f SET v = 1 WHERE k = 1 IF v = 1;
-- consistency LOCAL_SERIAL
UPDATE f SET v = 1 WHERE k = 1 IF v = 1;
-- consistency LOCAL_ONE
UPDATE f SET v = 1 WHERE k = 1 IF v = 1;
-- consistency ANY
UPDATE m SET v = 1 WHERE k = 1 IF v = 1;
-- consistency ONE
UPDATE m SET v = 1 WHERE k = 1 IF v = 1;
-- consistency TWO
UPDATE m SET v = 1 WHERE k = 1 IF v = 1;
-- consistency THREE
UPDATE m SET v = 1 WHERE k = 1 IF v = 1;
-- consistency QUORUM
UPDATE m SET v = 1 WHERE k = 1 IF v = 1;
-- consistency ALL
UPDATE m SET v = 1 WHERE k = 1 IF v = 1;
-- consistency LOCAL_QUORUM
UPDATE m SET v = 1 WHERE k = 1 IF v = 1;
-- consistency EACH_QUORUM
UPDATE m SET v = 1 WHERE k = 1 IF v = 1;
-- consistency SERIAL
UPDATE m SET v = 1 WHERE k = 1 IF v = 1;
-- consistency LOCAL_SERIAL
UPDATE m SET v = 1 WHERE k = 1 IF v = 1;
-- consistency LOCAL_ONE
UPDATE m SET v = 1 WHERE k = 1 IF v = 1;
-- consistency ANY
BEGIN BATCH UPDATE f SET v = 1 WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; APPLY BATCH;
-- consistency ONE
BEGIN BATCH UPDATE f SET v = 1 WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; APPLY BATCH;
-- consistency TWO
BEGIN BATCH UPDATE f SET v = 1 WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; APPLY BATCH;
-- consistency THREE
BEGIN BATCH UPDATE f SET v = 1 WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; APPLY BATCH;
-- consistency QUORUM
BEGIN BATCH UPDATE f SET v = 1 WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; APPLY BATCH;
-- consistency ALL
BEGIN BATCH UPDATE f SET v = 1 WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; APPLY BATCH;
-- consistency LOCAL_QUORUM
BEGIN BATCH UPDATE f SET v = 1 WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; APPLY BATCH;
-- consistency EACH_QUORUM
BEGIN BATCH UPDATE f SET v = 1 WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; APPLY BATCH;
-- consistency SERIAL
BEGIN BATCH UPDATE f SET v = 1 WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; APPLY BATCH;
-- consistency LOCAL_SERIAL
BEGIN BATCH UPDATE f SET v = 1 WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; APPLY BATCH;
-- consistency LOCAL_ONE
BEGIN BATCH UPDATE f SET v = 1 WHERE k = 1; UPDATE m SET v = 1 WHERE k = 1; APPLY BATCH;
-- serial LOCAL_SERIAL
BEGIN TRANSACTION SELECT * FROM f WHERE k = 1; COMMIT TRANSACTION;
-- serial LOCAL_SERIAL
BEGIN TRANSACTION UPDATE f SET v = 1 WHERE k = 1; COMMIT TRANSACTION;
-- serial LOCAL_SERIAL
UPDATE f SET v = 1 WHERE k = 1;
-- serial LOCAL_SERIAL
UPDATE f SET v = 1 WHERE k = 1 IF v = 1;
-- serial LOCAL_SERIAL
UPDATE m SET v = 1 WHERE k = 1 IF v = 1;
