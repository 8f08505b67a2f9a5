CREATE INDEX ON app.notes (embedding) USING 'sai';

INSERT INTO app.notes (owner, id, body, embedding) VALUES ('ann', 1, 'Buy apples', [0.9, 0.1, 0.0]);
INSERT INTO app.notes (owner, id, body, embedding) VALUES ('ann', 2, 'Book the train', [0.0, 0.9, 0.2]);
INSERT INTO app.notes (owner, id, body, embedding) VALUES ('ann', 3, 'Lunch with the CEO', [0.6, 0.0, 0.7]);
