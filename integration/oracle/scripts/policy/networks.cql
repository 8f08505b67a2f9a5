--- Roles that are limited to data centers and CIDR groups. The client is in 127.0.0.0/16.
CREATE ROLE guarded WITH LOGIN = true AND PASSWORD = 'guarded';
GRANT ALL ON ALL KEYSPACES TO guarded;
-- login guarded
CREATE KEYSPACE o_networks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_networks;

-- login cassandra
CREATE ROLE team WITH ACCESS TO DATACENTERS {'datacenter1'};
CREATE ROLE boss WITH SUPERUSER = true;
ALTER ROLE guarded WITH ACCESS TO DATACENTERS {'mars', 'datacenter1', 'moon'};
ALTER ROLE guarded WITH ACCESS TO DATACENTERS {'datacenter1'};
LIST ROLES;
LIST USERS;
SELECT * FROM system_auth.network_permissions;
-- as guarded
-- hide 127[0-9.]+
SELECT key FROM system.local;
UPDATE system_auth.network_permissions SET dcs = {'moon', 'mars'} WHERE role = 'roles/guarded';
LIST ROLES OF guarded;
-- as guarded
-- hide 127[0-9.]+
SELECT key FROM system.local;
-- as guarded
-- reconnect
USE o_networks;
-- as guarded
CREATE TABLE o_networks.t (k int PRIMARY KEY);
-- as guarded
LIST ROLES;
GRANT boss TO guarded;
-- as guarded
-- hide 127[0-9.]+
SELECT key FROM system.local;
REVOKE boss FROM guarded;
ALTER ROLE guarded WITH ACCESS TO ALL DATACENTERS;
-- as guarded
-- hide 127[0-9.]+
SELECT key FROM system.local;
ALTER ROLE guarded WITH LOGIN = false;
-- as guarded
-- hide 127[0-9.]+
SELECT key FROM system.local;
ALTER ROLE guarded WITH LOGIN = true;

-- nodetool listcidrgroups
-- nodetool updatecidrgroup local 127.1.2.3/8
-- nodetool updatecidrgroup office 10.0.0.0/8 fd00:1::/32 ::ffff:192.168.0.0/112 10.0.0.0/8
-- nodetool updatecidrgroup bad 10.0.0.0/33
-- nodetool updatecidrgroup bad 10.0.0.0
-- nodetool updatecidrgroup bad
-- nodetool reloadcidrgroupscache
SELECT * FROM system_auth.cidr_groups;
-- unordered
-- nodetool listcidrgroups
-- unordered
-- nodetool listcidrgroups office
-- nodetool listcidrgroups none
-- nodetool getcidrgroupsofip 192.168.3.4
-- nodetool getcidrgroupsofip fd00:1::5
-- nodetool getcidrgroupsofip 172.16.0.1
ALTER ROLE guarded WITH ACCESS FROM CIDRS {'office', 'home'};
ALTER ROLE team WITH ACCESS FROM CIDRS {'office'};
GRANT team TO guarded;
-- as guarded
-- hide 127[0-9.]+
SELECT key FROM system.local;
ALTER ROLE guarded WITH ACCESS FROM CIDRS {'office'};
-- as guarded
-- hide 127[0-9.]+
SELECT key FROM system.local;
GRANT boss TO guarded;
-- as guarded
-- hide 127[0-9.]+
SELECT key FROM system.local;
REVOKE boss FROM guarded;
ALTER ROLE guarded WITH ACCESS FROM CIDRS {'office', 'local'};
SELECT * FROM system_auth.cidr_permissions;
-- as guarded
-- hide 127[0-9.]+
SELECT key FROM system.local;
-- nodetool updatecidrgroup near 127.0.0.0/16
-- nodetool reloadcidrgroupscache
-- as guarded
-- hide 127[0-9.]+
SELECT key FROM system.local;
-- nodetool updatecidrgroup office 127.0.0.0/16
-- nodetool reloadcidrgroupscache
-- unordered
-- nodetool getcidrgroupsofip 127.0.0.1
-- as guarded
-- hide 127[0-9.]+
SELECT key FROM system.local;
-- nodetool dropcidrgroup office
-- nodetool dropcidrgroup office
-- nodetool dropcidrgroup near
-- nodetool dropcidrgroup local
-- nodetool reloadcidrgroupscache
-- as guarded
-- hide 127[0-9.]+
SELECT key FROM system.local;
ALTER ROLE guarded WITH ACCESS FROM ALL CIDRS;
-- as guarded
-- hide 127[0-9.]+
SELECT key FROM system.local;
DROP ROLE team;
DROP ROLE boss;
SELECT * FROM system_auth.cidr_permissions;
SELECT * FROM system_auth.network_permissions;

-- nodetool invalidatecidrpermissionscache
-- nodetool invalidaterolescache guarded
-- nodetool invalidatenetworkpermissionscache
-- nodetool invalidatepermissionscache guarded --keyspace o_networks
-- nodetool getauthcacheconfig
-- nodetool getauthcacheconfig --cache-name RolesCache
-- nodetool getauthcacheconfig --cache-name Other
-- nodetool setauthcacheconfig --cache-name RolesCache
-- nodetool setauthcacheconfig --cache-name CredentialsCache --validity-period 5000 --update-interval 1000 --max-entries 7 --enable-active-update
-- nodetool getauthcacheconfig --cache-name CredentialsCache
SELECT * FROM system_views.settings WHERE name IN ('credentials_validity', 'credentials_validity_in_ms', 'credentials_update_interval', 'credentials_cache_max_entries', 'credentials_cache_active_update', 'cidr_authorizer.parameters');
-- nodetool setauthcacheconfig --cache-name CredentialsCache --validity-period 0 --disable-active-update

-- login cassandra
DROP ROLE guarded;
