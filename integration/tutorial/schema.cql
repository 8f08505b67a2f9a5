CREATE KEYSPACE app WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 1};

CREATE TABLE app.notes (
    owner text,
    id int,
    body text,
    embedding vector<float, 3>,
    PRIMARY KEY (owner, id)
);
