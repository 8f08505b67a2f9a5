-- times 3
INSERT INTO golden.collections (k, l, m, p, s, t) VALUES (#, [3, #], {'a': {1, 2}, 'b': {}}, {city: 'Troy', zip: #}, {'x', 'y'}, (#, {zip: 7})) USING TIMESTAMP 1000;
-- flush
UPDATE golden.collections USING TIMESTAMP 2000 SET l = l + [9], m['c'] = {5}, p.city = 'Ilion', s = s - {'x'} WHERE k = 0;
UPDATE golden.collections USING TIMESTAMP 2000 SET s = {'z'}, m = null WHERE k = 1;
