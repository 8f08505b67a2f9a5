--- Analyzers on texts in several scripts, stop words, and options in capitals.
CREATE KEYSPACE o_scripts WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_scripts;
CREATE TABLE t (k int PRIMARY KEY, loud text, words text, stops text, nowhere text, ru text);
CREATE INDEX ON t (loud) USING 'sai' WITH OPTIONS = {'ascii': 'TRUE', 'case_sensitive': 'False'};
CREATE CUSTOM INDEX ON t (words) USING 'org.apache.cassandra.index.sasi.SASIIndex' WITH OPTIONS = {'analyzer_class': 'org.apache.cassandra.index.sasi.analyzer.StandardAnalyzer', 'tokenization_normalize_lowercase': 'true'};
CREATE CUSTOM INDEX ON t (stops) USING 'org.apache.cassandra.index.sasi.SASIIndex' WITH OPTIONS = {'analyzer_class': 'org.apache.cassandra.index.sasi.analyzer.StandardAnalyzer', 'tokenization_normalize_lowercase': 'true', 'tokenization_skip_stop_words': 'true', 'tokenization_locale': 'en'};
CREATE CUSTOM INDEX ON t (nowhere) USING 'org.apache.cassandra.index.sasi.SASIIndex' WITH OPTIONS = {'analyzer_class': 'org.apache.cassandra.index.sasi.analyzer.StandardAnalyzer', 'tokenization_normalize_lowercase': 'true', 'tokenization_skip_stop_words': 'true', 'tokenization_enable_stemming': 'true'};
CREATE CUSTOM INDEX ON t (ru) USING 'org.apache.cassandra.index.sasi.SASIIndex' WITH OPTIONS = {'analyzer_class': 'org.apache.cassandra.index.sasi.analyzer.StandardAnalyzer', 'tokenization_normalize_lowercase': 'true', 'tokenization_enable_stemming': 'true', 'tokenization_locale': 'ru'};
-- wait 3000
INSERT INTO t (k, loud, words, stops, nowhere, ru) VALUES (1, 'Ɖəniz', 'ລາວ ไทยดี', 'The Theory of sets', 'the walking', 'Зелёные ёлки');
INSERT INTO t (k, loud, words, stops, nowhere, ru) VALUES (2, 'दिन', 'ວາລ ดีไทย', 'of the', 'walks', 'ели');
INSERT INTO t (k, loud) VALUES (3, 'दान');
SELECT k FROM t WHERE loud = 'DANIZ';
SELECT k FROM t WHERE loud = 'दिन';
SELECT k FROM t WHERE words LIKE 'ລາວ';
SELECT k FROM t WHERE words LIKE 'ไทย%';
SELECT k FROM t WHERE words LIKE 'ไทย';
SELECT k FROM t WHERE stops LIKE 'sets and theory';
SELECT k FROM t WHERE stops LIKE 'the';
SELECT k FROM t WHERE stops LIKE 'the%';
--- Without a locale there are neither stems nor stop words.
SELECT k FROM t WHERE nowhere LIKE 'walk';
SELECT k FROM t WHERE nowhere LIKE 'the';
SELECT k FROM t WHERE ru LIKE 'елка';
