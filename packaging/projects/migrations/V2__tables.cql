CREATE TABLE visits (id int PRIMARY KEY, n counter);
CREATE TABLE carts (id int PRIMARY KEY);
