package parser

// The rules for roles, users, permissions and identities.

// createRole is what follows CREATE ROLE.
type createRole struct {
	IfNotExists bool         `parser:"( 'IF' 'NOT' @'EXISTS' )?"`
	Name        roleName     `parser:"@@"`
	Options     []roleOption `parser:"( 'WITH' @@ ( 'AND' @@ )* )?"`
}

// alterRole is what follows ALTER ROLE.
type alterRole struct {
	IfExists bool         `parser:"( 'IF' @'EXISTS' )?"`
	Name     roleName     `parser:"@@"`
	Options  []roleOption `parser:"( 'WITH' @@ ( 'AND' @@ )* )?"`
}

// dropRole is what follows DROP ROLE.
type dropRole struct {
	IfExists bool     `parser:"( 'IF' @'EXISTS' )?"`
	Name     roleName `parser:"@@"`
}

// roleOption is an option of a role. ACCESS clauses can be repeated.
type roleOption struct {
	Password    *text        `parser:"  'PASSWORD' '=' @@"`
	Hashed      *text        `parser:"| 'HASHED' 'PASSWORD' '=' @@"`
	Options     *constants   `parser:"| 'OPTIONS' '=' @@"`
	Superuser   *boolean     `parser:"| 'SUPERUSER' '=' @@"`
	Login       *boolean     `parser:"| 'LOGIN' '=' @@"`
	Datacenters *datacenters `parser:"| 'ACCESS' 'TO' @@"`
	CIDRs       *cidrs       `parser:"| 'ACCESS' 'FROM' @@"`
}

// datacenters is the rule for a role's ACCESS TO clause. It matches ALL DATACENTERS, or DATACENTERS with a set of names.
type datacenters struct {
	All  bool   `parser:"  @'ALL' 'DATACENTERS'"`
	List []text `parser:"| 'DATACENTERS' '{' @@ ( ',' @@ )* '}'"`
}

// cidrs is the rule for a role's ACCESS FROM clause. It matches ALL CIDRS, or CIDRS with a set of CIDR group names.
type cidrs struct {
	All  bool   `parser:"  @'ALL' 'CIDRS'"`
	List []text `parser:"| 'CIDRS' '{' @@ ( ',' @@ )* '}'"`
}

// createUser is the grammar rule for the text after CREATE USER. Unlike in CREATE ROLE, no equals sign follows the word PASSWORD.
type createUser struct {
	IfNotExists bool        `parser:"( 'IF' 'NOT' @'EXISTS' )?"`
	Name        userName    `parser:"@@"`
	Options     userOptions `parser:"@@"`
}

// userOptions are the options in CREATE USER and ALTER USER.
type userOptions struct {
	Password *userPassword `parser:"( 'WITH' @@ )?"`
	Status   string        `parser:"( @'SUPERUSER' | @'NOSUPERUSER' )?"`
}

// userPassword is the grammar rule for "[HASHED] PASSWORD text" in CREATE USER and ALTER USER.
type userPassword struct {
	Hashed bool `parser:"@'HASHED'? 'PASSWORD'"`
	Text   text `parser:"@@"`
}

// alterUser is what follows ALTER USER.
type alterUser struct {
	IfExists bool        `parser:"( 'IF' @'EXISTS' )?"`
	Name     userName    `parser:"@@"`
	Options  userOptions `parser:"@@"`
}

// dropUser is what follows DROP USER.
type dropUser struct {
	IfExists bool     `parser:"( 'IF' @'EXISTS' )?"`
	Name     userName `parser:"@@"`
}

// grantStatement is the rule for GRANT. It tries a list of permissions before a role, because the word ALL could also be the name of a
// role.
type grantStatement struct {
	Permissions *grantPermissions `parser:"  @@"`
	Role        *grantRole        `parser:"| @@"`
}

// grantPermissions is the grammar rule for "permissions ON resource TO role", which follows GRANT.
type grantPermissions struct {
	Permissions permissions `parser:"@@"`
	Resource    resource    `parser:"'ON' @@"`
	Role        roleName    `parser:"'TO' @@"`
}

// grantRole is the grammar rule for "role TO role", which follows GRANT.
type grantRole struct {
	Role roleName `parser:"@@"`
	To   roleName `parser:"'TO' @@"`
}

// revokeStatement is the rule for REVOKE. It tries a list of permissions before a role, because the word ALL could also be the name of a
// role.
type revokeStatement struct {
	Permissions *revokePermissions `parser:"  @@"`
	Role        *revokeRole        `parser:"| @@"`
}

// revokePermissions is the grammar rule for "permissions ON resource FROM role", which follows REVOKE.
type revokePermissions struct {
	Permissions permissions `parser:"@@"`
	Resource    resource    `parser:"'ON' @@"`
	Role        roleName    `parser:"'FROM' @@"`
}

// revokeRole is the grammar rule for "role FROM role", which follows REVOKE.
type revokeRole struct {
	Role roleName `parser:"@@"`
	From roleName `parser:"'FROM' @@"`
}

// permissions is the grammar rule that matches "ALL [PERMISSIONS]" or a list of permissions.
type permissions struct {
	All  bool         `parser:"  @'ALL' 'PERMISSIONS'?"`
	List []permission `parser:"| @@ 'PERMISSION'? ( ',' @@ 'PERMISSION'? )*"`
}

// permission is one of the permissions in org.apache.cassandra.auth.Permission.
type permission struct {
	Name   string `parser:"( @'CREATE' | @'ALTER' | @'DROP' | @'SELECT' | @'MODIFY' | @'AUTHORIZE' | @'DESCRIBE'"`
	Others string `parser:"| @'EXECUTE' | @'UNMASK' | @'SELECT_MASKED' )"`
}

// resource is the rule for the object of a permission. It tries a table name last, because a table can be named like one of the keywords
// of the other alternatives.
type resource struct {
	AllKeyspaces bool              `parser:"  'ALL' @'KEYSPACES'"`
	Keyspace     *keyspaceName     `parser:"| 'KEYSPACE' @@"`
	AllTables    *keyspaceName     `parser:"| 'ALL' 'TABLES' 'IN' 'KEYSPACE' @@"`
	AllRoles     bool              `parser:"| 'ALL' @'ROLES'"`
	Role         *roleName         `parser:"| 'ROLE' @@"`
	AllFunctions *allFunctions     `parser:"| 'ALL' @@"`
	Function     *functionResource `parser:"| 'FUNCTION' @@"`
	AllMBeans    bool              `parser:"| 'ALL' @'MBEANS'"`
	MBean        *text             `parser:"| ( 'MBEAN' | 'MBEANS' ) @@"`
	Table        *tableName        `parser:"| 'COLUMNFAMILY'? @@"`
}

// allFunctions is the grammar rule for "FUNCTIONS [IN KEYSPACE k]", which follows ALL in the name of a resource.
type allFunctions struct {
	Functions bool          `parser:"@'FUNCTIONS'"`
	Keyspace  *keyspaceName `parser:"( 'IN' 'KEYSPACE' @@ )?"`
}

// functionResource is a function with its argument types, which are mandatory here.
type functionResource struct {
	Name functionName `parser:"@@"`
	Args []typeName   `parser:"'(' ( @@ ( ',' @@ )* )? ')'"`
}

// listStatement is what follows LIST.
type listStatement struct {
	Users       bool             `parser:"  @'USERS'"`
	Roles       *listRoles       `parser:"| @@"`
	Permissions *listPermissions `parser:"| @@"`
}

// listRoles is the grammar rule for "ROLES [OF role] [NORECURSIVE]", which follows LIST.
type listRoles struct {
	Roles       bool      `parser:"@'ROLES'"`
	Of          *roleName `parser:"( 'OF' @@ )?"`
	NoRecursive bool      `parser:"@'NORECURSIVE'?"`
}

// listPermissions is the grammar rule for "permissions [ON resource] [OF role] [NORECURSIVE]", which follows LIST.
type listPermissions struct {
	Permissions permissions `parser:"@@"`
	Resource    *resource   `parser:"( 'ON' @@ )?"`
	Of          *roleName   `parser:"( 'OF' @@ )?"`
	NoRecursive bool        `parser:"@'NORECURSIVE'?"`
}

// addIdentity is the grammar rule for an ADD IDENTITY statement, after the word ADD.
type addIdentity struct {
	IfNotExists bool     `parser:"'IDENTITY' ( 'IF' 'NOT' @'EXISTS' )?"`
	Identity    identity `parser:"@@"`
	Role        identity `parser:"'TO' 'ROLE' @@"`
}

// dropIdentity is what follows DROP IDENTITY.
type dropIdentity struct {
	IfExists bool     `parser:"( 'IF' @'EXISTS' )?"`
	Identity identity `parser:"@@"`
}
