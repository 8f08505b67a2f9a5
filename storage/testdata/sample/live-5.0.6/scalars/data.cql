INSERT INTO golden.scalars (a, b, c, big, bytes, day, dec, dur, ip, real, yes, v) VALUES ('ä', -1, 50554d6e-29bb-11e5-b345-feff819cdc9f, -9223372036854775808, 0x00ff, '1969-12-31', -1.50, 1mo2d3ns, '::1', 1e300, true, [1.5, -2]) USING TIMESTAMP 1000;
INSERT INTO golden.scalars (a, b, c, bytes, yes) VALUES ('ä', -1, 00000000-0000-1000-8080-808080808080, 0x, null) USING TIMESTAMP 1001;
INSERT INTO golden.scalars (a, b, c) VALUES ('', 0, 50554d6e-29bb-11e5-b345-feff819cdc9f) USING TIMESTAMP 1002;
