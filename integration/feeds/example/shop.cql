CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 1};
CREATE TABLE shop.orders (id int PRIMARY KEY, item text);
INSERT INTO shop.orders (id, item) VALUES (1, 'hammer');

CREATE CHANGEFEED sales FOR shop.orders INTO 'events' WITH initial_scan = true;
