CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3};
CREATE TABLE shop.items (id int PRIMARY KEY, name text);
INSERT INTO shop.items (id, name) VALUES (1, 'hammer');
