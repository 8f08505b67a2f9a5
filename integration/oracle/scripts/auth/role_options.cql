--- Roles: who there is, what they may be and who is a member of whom. Run with PasswordAuthenticator and CassandraAuthorizer.
LIST ROLES;
LIST USERS;
CREATE ROLE a1;
CREATE ROLE a1;
CREATE ROLE IF NOT EXISTS a1 WITH LOGIN = true;
CREATE ROLE a2 WITH PASSWORD = 'a2' AND LOGIN = true;
CREATE ROLE "A3" WITH SUPERUSER = true AND LOGIN = false;
CREATE ROLE 'a four' WITH LOGIN = true AND PASSWORD = 'x y';
CREATE ROLE a5 WITH HASHED PASSWORD = '$2a$10$JSJEMFm6GeaW9XxT5JIheuEtPvat6i7uKbnTcxX3c1wshIIsGyUtG' AND LOGIN = true;
CREATE ROLE a6 WITH HASHED PASSWORD = 'nonsense' AND LOGIN = true;
CREATE ROLE a6 WITH HASHED PASSWORD = 'x' AND PASSWORD = 'x';
CREATE ROLE a6 WITH PASSWORD = 'x' AND PASSWORD = 'y';
CREATE ROLE a6 WITH LOGIN = true AND LOGIN = false;
CREATE ROLE a6 WITH OPTIONS = {'a': 'b'};
CREATE ROLE a6 WITH LOGIN = maybe;
CREATE ROLE '';
CREATE ROLE a6 WITH PASSWORD = '';
DROP ROLE a6;
CREATE ROLE a6 WITH ACCESS TO DATACENTERS {'nope'};
CREATE ROLE a6 WITH ACCESS TO DATACENTERS {'datacenter1'};
CREATE ROLE IF NOT EXISTS a6;
CREATE ROLE a7 WITH ACCESS TO ALL DATACENTERS AND ACCESS FROM ALL CIDRS;
CREATE ROLE a8 WITH ACCESS FROM CIDRS {'nope'};
CREATE USER u1 WITH PASSWORD 'u1' NOSUPERUSER;
CREATE USER u1;
CREATE USER IF NOT EXISTS u1;
CREATE USER u2;
CREATE USER 'u3';
CREATE USER u4 WITH PASSWORD 'u4' SUPERUSER;
LIST ROLES;
LIST USERS;
-- prepare
LIST ROLES OF a2;
LIST ROLES OF nobody;
--- membership
GRANT a1 TO a2;
GRANT a1 TO a2;
GRANT a2 TO a1;
GRANT a1 TO a1;
GRANT u1 TO a1;
GRANT a2 TO u1;
GRANT nobody TO a1;
GRANT a1 TO nobody;
LIST ROLES OF a2;
LIST ROLES OF a2 NORECURSIVE;
LIST ROLES NORECURSIVE;
LIST ROLES OF a1;
REVOKE a1 FROM a2;
REVOKE a1 FROM a2;
REVOKE nobody FROM a2;
REVOKE a1 FROM nobody;
LIST ROLES OF a2;
GRANT a1 TO a2;
SELECT role, can_login, is_superuser, member_of FROM system_auth.roles WHERE role IN ('a1', 'a2', 'A3', 'a four', 'u1', 'u4', 'cassandra');
SELECT * FROM system_auth.role_members;
--- logins
-- as a2
SELECT key FROM system.local;
-- as a2:wrong
SELECT key FROM system.local;
-- as nobody
SELECT key FROM system.local;
-- as a1
SELECT key FROM system.local;
-- as a5:a5
SELECT key FROM system.local;
-- as A3
SELECT key FROM system.local;
--- changes
ALTER ROLE a1;
ALTER ROLE a1 WITH LOGIN = true;
ALTER ROLE a1 WITH LOGIN = true AND PASSWORD = 'a1';
ALTER ROLE nobody WITH LOGIN = true;
ALTER ROLE IF EXISTS nobody WITH LOGIN = true;
ALTER USER nobody WITH PASSWORD 'x';
ALTER USER IF EXISTS nobody WITH PASSWORD 'x';
ALTER USER u1;
ALTER USER u1 SUPERUSER;
ALTER USER u1 NOSUPERUSER;
ALTER USER u1 WITH PASSWORD 'u1';
ALTER ROLE cassandra WITH SUPERUSER = false;
ALTER ROLE cassandra WITH LOGIN = true;
ALTER ROLE a1 WITH OPTIONS = {'a': 'b'};
ALTER ROLE a1 WITH HASHED PASSWORD = 'x';
ALTER ROLE a1 WITH ACCESS TO DATACENTERS {'nope'};
-- as a1
LIST ROLES;
-- as a1
LIST USERS;
-- as a1
LIST ROLES OF a2;
-- as a1
LIST ROLES OF a1;
-- as a1
LIST ROLES OF u1;
-- as a2
LIST ROLES;
-- as a2
LIST ROLES OF a1;
-- as a1
ALTER ROLE a1 WITH PASSWORD = 'a1';
-- as a1
ALTER ROLE a1 WITH LOGIN = true;
-- as a1
ALTER ROLE a1 WITH SUPERUSER = true;
-- as a1
ALTER ROLE a2 WITH PASSWORD = 'x';
-- as a1
ALTER ROLE a1 WITH ACCESS TO ALL DATACENTERS;
-- as a1
ALTER ROLE a1 WITH ACCESS FROM ALL CIDRS;
-- as a1
CREATE ROLE b1;
-- as a1
CREATE ROLE b1 WITH SUPERUSER = true;
-- as a1
CREATE ROLE a2;
-- as a1
CREATE ROLE IF NOT EXISTS a2;
-- as a1
DROP ROLE a2;
-- as a1
DROP ROLE a1;
-- as a1
DROP ROLE nobody;
-- as a1
DROP ROLE IF EXISTS nobody;
-- as a1
DROP ROLE u4;
-- as a1
GRANT a1 TO u1;
-- as a1
REVOKE a1 FROM a2;
-- as a1
ALTER ROLE nobody WITH PASSWORD = 'x';
-- as a1
ALTER ROLE IF EXISTS nobody WITH PASSWORD = 'x';
--- one who may do some things with roles
GRANT CREATE ON ALL ROLES TO a1;
-- as a1
CREATE ROLE b1 WITH LOGIN = true AND PASSWORD = 'b1';
-- as a1
CREATE ROLE b2 WITH SUPERUSER = true;
-- as a1
ALTER ROLE b1 WITH PASSWORD = 'b1';
-- as a1
LIST ALL PERMISSIONS OF a1;
-- as a1
GRANT b1 TO a1;
-- as a1
GRANT a2 TO b1;
-- as a1
DROP ROLE b1;
LIST ALL PERMISSIONS OF a1;
GRANT DROP ON ROLE u4 TO a1;
-- as a1
DROP ROLE u4;
GRANT DESCRIBE ON ALL ROLES TO a1;
-- as a1
LIST ROLES;
-- as a1
LIST USERS;
-- as a1
LIST ROLES OF u1;
--- a superuser who got it from another role
GRANT "A3" TO a1;
LIST ROLES OF a1;
-- as a1
CREATE ROLE b3 WITH SUPERUSER = true;
-- as a1
ALTER ROLE a1 WITH SUPERUSER = false;
-- as a1
ALTER ROLE "A3" WITH SUPERUSER = false;
-- as a1
ALTER ROLE b3 WITH SUPERUSER = false;
-- as a1
DROP ROLE a1;
-- as a1
DROP ROLE u4;
SELECT role, is_superuser FROM system_auth.roles WHERE role IN ('a1', 'A3', 'b3');
--- identities
ADD IDENTITY 'spiffe://x' TO ROLE 'a2';
ADD IDENTITY 'spiffe://x' TO ROLE 'a2';
ADD IDENTITY IF NOT EXISTS 'spiffe://x' TO ROLE 'a2';
ADD IDENTITY 'spiffe://y' TO ROLE 'nobody';
SELECT * FROM system_auth.identity_to_role;
DROP IDENTITY 'spiffe://y';
DROP IDENTITY IF EXISTS 'spiffe://y';
DROP IDENTITY 'spiffe://x';
SELECT * FROM system_auth.identity_to_role;
--- the end
DROP ROLE a1;
DROP ROLE a2;
DROP ROLE "A3";
DROP ROLE 'a four';
DROP ROLE a5;
DROP ROLE a6;
DROP ROLE IF EXISTS a6;
DROP ROLE a7;
DROP ROLE IF EXISTS a8;
DROP ROLE b3;
DROP USER u1;
DROP USER u2;
DROP USER u2;
DROP USER IF EXISTS u2;
DROP USER IF EXISTS u4;
DROP USER u3;
DROP ROLE cassandra;
LIST ROLES;
SELECT * FROM system_auth.role_members;
SELECT * FROM system_auth.role_permissions;
SELECT * FROM system_auth.resource_role_permissons_index;
