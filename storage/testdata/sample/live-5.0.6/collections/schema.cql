CREATE TYPE golden.place (city text, zip int);
CREATE TABLE golden.collections (k int PRIMARY KEY, l list<int>, m map<text, frozen<set<int>>>, p place, s set<text>, t tuple<int, frozen<place>>);
