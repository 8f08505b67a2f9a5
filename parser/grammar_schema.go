package parser

// This file holds the grammar rules for CREATE, ALTER, DROP and DESCRIBE. The rules start after the statement's first word.

// createStatement is what follows CREATE.
type createStatement struct {
	Keyspace  *createKeyspace  `parser:"  'KEYSPACE' @@"`
	Table     *createTable     `parser:"| 'COLUMNFAMILY' @@"`
	Copy      *copyTable       `parser:"| @@"`
	Index     *createIndex     `parser:"| @@"`
	Type      *createType      `parser:"| 'TYPE' @@"`
	View      *createView      `parser:"| 'MATERIALIZED' 'VIEW' @@"`
	Role      *createRole      `parser:"| 'ROLE' @@"`
	User      *createUser      `parser:"| 'USER' @@"`
	Trigger   *createTrigger   `parser:"| 'TRIGGER' @@"`
	Function  *createFunction  `parser:"| @@"`
	Aggregate *createAggregate `parser:"| @@"`
}

// createKeyspace is the grammar rule for "[IF NOT EXISTS] name WITH properties", which follows CREATE KEYSPACE.
type createKeyspace struct {
	IfNotExists bool         `parser:"( 'IF' 'NOT' @'EXISTS' )?"`
	Name        keyspaceName `parser:"@@"`
	With        []property   `parser:"'WITH' @@ ( 'AND' @@ )*"`
}

// createTable is the grammar rule for "[IF NOT EXISTS] name (entries) [WITH properties]", which follows CREATE TABLE. Every entry but the
// first may be empty.
type createTable struct {
	IfNotExists bool            `parser:"( 'IF' 'NOT' @'EXISTS' )?"`
	Table       tableName       `parser:"@@"`
	Entries     []tableEntry    `parser:"'(' @@ ( ',' @@? )* ')'"`
	With        []tableProperty `parser:"( 'WITH' @@ ( 'AND' @@ )* )?"`
}

// tableEntry is a column or a PRIMARY KEY clause.
type tableEntry struct {
	Key    *primaryKey `parser:"  'PRIMARY' 'KEY' @@"`
	Column *columnDef  `parser:"| @@"`
}

// primaryKey is the grammar rule for the columns after PRIMARY KEY, such as (a, b) or ((a, b), c).
type primaryKey struct {
	Partition  []ident `parser:"'(' ( @@ | '(' @@ ( ',' @@ )* ')' )"`
	Clustering []ident `parser:"( ',' @@ )* ')'"`
}

// columnDef is a column of CREATE TABLE.
type columnDef struct {
	Name       ident    `parser:"@@"`
	Type       typeName `parser:"@@"`
	Static     bool     `parser:"( @'STATIC' )?"`
	NotNull    *notNull `parser:"@@?"`
	Mask       *mask    `parser:"@@?"`
	Checks     *checks  `parser:"@@?"`
	PrimaryKey bool     `parser:"( 'PRIMARY' @'KEY' )?"`
}

// addedColumn is the grammar rule for a column in ALTER TABLE ADD: "name type [STATIC] [mask] [constraints]".
type addedColumn struct {
	Name   ident    `parser:"@@"`
	Type   typeName `parser:"@@"`
	Static bool     `parser:"( @'STATIC' )?"`
	Mask   *mask    `parser:"@@?"`
	Checks *checks  `parser:"@@?"`
}

// mask is the rule for a column's MASKED WITH clause. It tries a function call before DEFAULT, because a function can be named "default".
type mask struct {
	Func    *functionName `parser:"'MASKED' 'WITH' ( @@ '('"`
	Args    []term        `parser:"( @@ ( ',' @@ )* )? ')'"`
	Default bool          `parser:"| @'DEFAULT' )"`
}

// tableProperty is one entry of CREATE TABLE .. WITH.
type tableProperty struct {
	Compact  bool              `parser:"  @'COMPACT' 'STORAGE'"`
	Order    []clusteringOrder `parser:"| 'CLUSTERING' 'ORDER' 'BY' '(' @@ ( ',' @@ )* ')'"`
	Property *property         `parser:"| @@"`
}

// clusteringOrder is one entry of CLUSTERING ORDER BY; the direction is mandatory.
type clusteringOrder struct {
	Column ident `parser:"@@"`
	Desc   bool  `parser:"( 'ASC' | @'DESC' )"`
}

// createType is the grammar rule for "[IF NOT EXISTS] name (fields)", which follows CREATE TYPE.
type createType struct {
	IfNotExists bool         `parser:"( 'IF' 'NOT' @'EXISTS' )?"`
	Name        userTypeName `parser:"@@"`
	Fields      []typeField  `parser:"'(' @@ ( ',' @@? )* ')'"`
}

// typeField is the grammar rule for a field of a user type, which is a name followed by a type.
type typeField struct {
	Name ident    `parser:"@@"`
	Type typeName `parser:"@@"`
}

// createIndex is the grammar rule for "[CUSTOM] INDEX [IF NOT EXISTS] [name] ON table (targets) [USING class] [WITH properties]", which
// follows CREATE.
type createIndex struct {
	Custom      bool          `parser:"( @'CUSTOM' )? 'INDEX'"`
	IfNotExists bool          `parser:"( 'IF' 'NOT' @'EXISTS' )?"`
	Name        *newIndexName `parser:"@@?"`
	Table       tableName     `parser:"'ON' @@"`
	Targets     []indexTarget `parser:"'(' ( @@ ( ',' @@ )* )? ')'"`
	Using       *text         `parser:"( 'USING' @@ )?"`
	With        []property    `parser:"( 'WITH' @@ ( 'AND' @@ )* )?"`
}

// indexTarget is the rule for the target of CREATE INDEX. It tries the form values(c) before a plain column, because a column can be named
// "values".
type indexTarget struct {
	Kind  string  `parser:"( ( @'VALUES' | @'KEYS' | @'ENTRIES' | @'FULL' ) '('"`
	Inner *column `parser:"@@ ')'"`
	Plain *column `parser:"| @@ )"`
}

// createView is the grammar rule for "[IF NOT EXISTS] name AS SELECT .. PRIMARY KEY (..) [WITH properties]", which follows CREATE
// MATERIALIZED VIEW.
type createView struct {
	IfNotExists bool           `parser:"( 'IF' 'NOT' @'EXISTS' )?"`
	Name        tableName      `parser:"@@"`
	Items       selectItems    `parser:"'AS' 'SELECT' @@"`
	Table       tableName      `parser:"'FROM' @@"`
	Where       relations      `parser:"( 'WHERE' @@ )?"`
	Key         primaryKey     `parser:"'PRIMARY' 'KEY' @@"`
	With        []viewProperty `parser:"( 'WITH' @@ ( 'AND' @@ )* )?"`
}

// viewProperty is the rule for one entry in the WITH clause of a materialized view. It matches COMPACT STORAGE only to reject it with
// Cassandra's error message.
type viewProperty struct {
	Compact  *compactStorage   `parser:"  @@"`
	Order    []clusteringOrder `parser:"| 'CLUSTERING' 'ORDER' 'BY' '(' @@ ( ',' @@ )* ')'"`
	Property *property         `parser:"| @@"`
}

// createTrigger is the grammar rule for "[IF NOT EXISTS] name ON table USING class", which follows CREATE TRIGGER.
type createTrigger struct {
	Name  ident     `parser:"( 'IF' 'NOT' 'EXISTS' )? @@"`
	Table tableName `parser:"'ON' @@"`
	Class text      `parser:"'USING' @@"`
}

// createFunction is the grammar rule for "[OR REPLACE] FUNCTION .. AS body", which follows CREATE. The clauses ON NULL INPUT, RETURNS,
// LANGUAGE and AS are all mandatory.
type createFunction struct {
	OrReplace   bool               `parser:"( 'OR' @'REPLACE' )? 'FUNCTION'"`
	IfNotExists bool               `parser:"( 'IF' 'NOT' @'EXISTS' )?"`
	Name        functionName       `parser:"@@"`
	Args        []functionArgument `parser:"'(' ( @@ ( ',' @@ )* )? ')'"`
	Called      bool               `parser:"( 'RETURNS' 'NULL' | @'CALLED' ) 'ON' 'NULL' 'INPUT'"`
	Returns     typeName           `parser:"'RETURNS' @@"`
	Language    languageName       `parser:"'LANGUAGE' @@"`
	Body        text               `parser:"'AS' @@"`
}

// functionArgument is the grammar rule for an argument in CREATE FUNCTION, which is a name followed by a type.
type functionArgument struct {
	Name ident    `parser:"@@"`
	Type typeName `parser:"@@"`
}

// createAggregate is the grammar rule for "[OR REPLACE] AGGREGATE .. SFUNC f STYPE t [FINALFUNC g] [INITCOND v]", which follows CREATE.
type createAggregate struct {
	OrReplace   bool              `parser:"( 'OR' @'REPLACE' )? 'AGGREGATE'"`
	IfNotExists bool              `parser:"( 'IF' 'NOT' @'EXISTS' )?"`
	Name        functionName      `parser:"@@"`
	Args        []typeName        `parser:"'(' ( @@ ( ',' @@ )* )? ')'"`
	State       localFunctionName `parser:"'SFUNC' @@"`
	Type        typeName          `parser:"'STYPE' @@"`
	Final       localFunctionName `parser:"( 'FINALFUNC' @@ )?"`
	Initial     *term             `parser:"( 'INITCOND' @@ )?"`
}

// alterStatement is what follows ALTER.
type alterStatement struct {
	Keyspace *alterKeyspace `parser:"  'KEYSPACE' @@"`
	Table    *alterTable    `parser:"| 'COLUMNFAMILY' @@"`
	Type     *alterUserType `parser:"| 'TYPE' @@"`
	View     *alterView     `parser:"| 'MATERIALIZED' 'VIEW' @@"`
	Role     *alterRole     `parser:"| 'ROLE' @@"`
	User     *alterUser     `parser:"| 'USER' @@"`
}

// alterKeyspace is the grammar rule for "[IF EXISTS] name WITH properties", which follows ALTER KEYSPACE.
type alterKeyspace struct {
	IfExists bool         `parser:"( 'IF' @'EXISTS' )?"`
	Name     keyspaceName `parser:"@@"`
	With     []property   `parser:"'WITH' @@ ( 'AND' @@ )*"`
}

// alterTable is the grammar rule for the text after ALTER TABLE: an optional IF EXISTS, the table's name, and one change.
type alterTable struct {
	IfExists bool         `parser:"( 'IF' @'EXISTS' )?"`
	Table    tableName    `parser:"@@"`
	Type     *alterType   `parser:"( 'ALTER' @@"`
	Mask     *alterMask   `parser:"| 'ALTER' @@"`
	Add      *alterAdd    `parser:"| 'ADD' @@"`
	Compact  bool         `parser:"| 'DROP' @'COMPACT' 'STORAGE'"`
	Drop     *alterDrop   `parser:"| 'DROP' @@"`
	Rename   *alterRename `parser:"| 'RENAME' @@"`
	With     []property   `parser:"| 'WITH' @@ ( 'AND' @@ )* )"`
}

// alterType is the grammar rule for "column TYPE type" in ALTER TABLE. The grammar accepts this change of a column's type, but it is
// rejected later.
type alterType struct {
	Column column   `parser:"@@ 'TYPE'"`
	Type   typeName `parser:"@@"`
}

// alterMask is the grammar rule for changing the mask or the constraints of a column in ALTER TABLE. It matches "[IF EXISTS] column",
// followed by a mask, by constraints, by DROP MASKED or by DROP CHECK.
type alterMask struct {
	IfExists bool    `parser:"( 'IF' @'EXISTS' )?"`
	Column   column  `parser:"@@"`
	Mask     *mask   `parser:"( @@"`
	Checks   *checks `parser:"| @@"`
	Drop     string  `parser:"| 'DROP' @( 'MASKED' | '#CHECK' ) )"`
}

// alterAdd is the grammar rule for the text after ADD in ALTER TABLE. It matches an optional IF NOT EXISTS, and then one column or several
// columns in parentheses.
type alterAdd struct {
	IfNotExists bool          `parser:"( 'IF' 'NOT' @'EXISTS' )?"`
	Columns     []addedColumn `parser:"( @@ | '(' @@ ( ',' @@ )* ')' )"`
}

// alterDrop is the grammar rule for the text after DROP in ALTER TABLE. It matches an optional IF EXISTS, then one column or several
// columns in parentheses, and then an optional USING TIMESTAMP.
type alterDrop struct {
	IfExists  bool     `parser:"( 'IF' @'EXISTS' )?"`
	Columns   []ident  `parser:"( @@ | '(' @@ ( ',' @@ )* ')' )"`
	Timestamp *integer `parser:"( 'USING' 'TIMESTAMP' @@ )?"`
}

// alterRename is the grammar rule for "[IF EXISTS] a TO b [AND c TO d]", which follows RENAME.
type alterRename struct {
	IfExists bool         `parser:"( 'IF' @'EXISTS' )?"`
	Renames  []renamePair `parser:"@@ ( 'AND' @@ )*"`
}

// renamePair is the grammar rule for one pair "old TO new" in a RENAME clause.
type renamePair struct {
	From ident `parser:"@@"`
	To   ident `parser:"'TO' @@"`
}

// alterUserType is the grammar rule for the text after ALTER TYPE: an optional IF EXISTS, the type's name, and one change.
type alterUserType struct {
	IfExists bool         `parser:"( 'IF' @'EXISTS' )?"`
	Name     userTypeName `parser:"@@"`
	Alter    *alterField  `parser:"( 'ALTER' @@"`
	Add      *addField    `parser:"| 'ADD' @@"`
	Rename   *alterRename `parser:"| 'RENAME' @@ )"`
}

// alterField is the grammar rule for "field TYPE type" in ALTER TYPE. The grammar accepts this change of a field's type, but it is
// rejected later.
type alterField struct {
	Name ident    `parser:"@@ 'TYPE'"`
	Type typeName `parser:"@@"`
}

// addField is the grammar rule for "[IF NOT EXISTS] field type", which follows ADD in ALTER TYPE.
type addField struct {
	IfNotExists bool      `parser:"( 'IF' 'NOT' @'EXISTS' )?"`
	Field       typeField `parser:"@@"`
}

// alterView is the grammar rule for "[IF EXISTS] name WITH properties", which follows ALTER MATERIALIZED VIEW.
type alterView struct {
	IfExists bool       `parser:"( 'IF' @'EXISTS' )?"`
	Name     tableName  `parser:"@@"`
	With     []property `parser:"'WITH' @@ ( 'AND' @@ )*"`
}

// dropStatement is what follows DROP.
type dropStatement struct {
	Keyspace  *dropKeyspace   `parser:"  'KEYSPACE' @@"`
	Table     *dropTable      `parser:"| 'COLUMNFAMILY' @@"`
	Index     *dropIndex      `parser:"| 'INDEX' @@"`
	Type      *dropType       `parser:"| 'TYPE' @@"`
	View      *dropTable      `parser:"| 'MATERIALIZED' 'VIEW' @@"`
	Role      *dropRole       `parser:"| 'ROLE' @@"`
	User      *dropUser       `parser:"| 'USER' @@"`
	Trigger   *dropTrigger    `parser:"| 'TRIGGER' @@"`
	Function  *droppedRoutine `parser:"| 'FUNCTION' @@"`
	Aggregate *droppedRoutine `parser:"| 'AGGREGATE' @@"`
	Identity  *dropIdentity   `parser:"| 'IDENTITY' @@"`
}

// dropKeyspace is the grammar rule for "[IF EXISTS] name", which follows DROP KEYSPACE.
type dropKeyspace struct {
	IfExists bool         `parser:"( 'IF' @'EXISTS' )?"`
	Name     keyspaceName `parser:"@@"`
}

// dropTable is the grammar rule for "[IF EXISTS] name", which follows DROP TABLE or DROP MATERIALIZED VIEW.
type dropTable struct {
	IfExists bool      `parser:"( 'IF' @'EXISTS' )?"`
	Table    tableName `parser:"@@"`
}

// dropIndex is the grammar rule for "[IF EXISTS] name", which follows DROP INDEX.
type dropIndex struct {
	IfExists bool      `parser:"( 'IF' @'EXISTS' )?"`
	Index    indexName `parser:"@@"`
}

// dropType is the grammar rule for "[IF EXISTS] name", which follows DROP TYPE.
type dropType struct {
	IfExists bool         `parser:"( 'IF' @'EXISTS' )?"`
	Type     userTypeName `parser:"@@"`
}

// dropTrigger is the grammar rule for "[IF EXISTS] name ON table", which follows DROP TRIGGER.
type dropTrigger struct {
	Name  ident     `parser:"( 'IF' 'EXISTS' )? @@"`
	Table tableName `parser:"'ON' @@"`
}

// droppedRoutine is the grammar rule for "[IF EXISTS] name [(types)]", which follows DROP FUNCTION or DROP AGGREGATE.
type droppedRoutine struct {
	IfExists bool         `parser:"( 'IF' @'EXISTS' )?"`
	Name     functionName `parser:"@@"`
	HasArgs  bool         `parser:"( @'('"`
	Args     []typeName   `parser:"( @@ ( ',' @@ )* )? ')' )?"`
}

// describeStatement is what follows DESCRIBE or DESC.
type describeStatement struct {
	What      describedThing `parser:"@@"`
	Internals bool           `parser:"( 'WITH' @'INTERNALS' )?"`
}

// describedThing is the rule for the object of DESCRIBE. It tries the keywords before a simple name, because most of these keywords can be
// names too.
type describedThing struct {
	Cluster    bool               `parser:"  @'CLUSTER'"`
	Schema     *describedSchema   `parser:"| @@"`
	Keyspaces  bool               `parser:"| @'KEYSPACES'"`
	Keyspace   *describedKeyspace `parser:"| @@"`
	Tables     bool               `parser:"| @'TABLES'"`
	Table      *tableName         `parser:"| 'COLUMNFAMILY' @@"`
	Index      *tableName         `parser:"| 'INDEX' @@"`
	View       *tableName         `parser:"| 'MATERIALIZED' 'VIEW' @@"`
	Types      bool               `parser:"| @'TYPES'"`
	Type       *userTypeName      `parser:"| 'TYPE' @@"`
	Functions  bool               `parser:"| @'FUNCTIONS'"`
	Function   *functionName      `parser:"| 'FUNCTION' @@"`
	Aggregates bool               `parser:"| @'AGGREGATES'"`
	Aggregate  *functionName      `parser:"| 'AGGREGATE' @@"`
	Generic    *plainName         `parser:"| @@"`
}

// describedSchema is the grammar rule for "[FULL] SCHEMA", which follows DESCRIBE.
type describedSchema struct {
	Full   bool `parser:"( @'FULL' )?"`
	Schema bool `parser:"@'SCHEMA'"`
}

// describedKeyspace is the grammar rule for "[ONLY] KEYSPACE [name]", which follows DESCRIBE.
type describedKeyspace struct {
	Only bool          `parser:"( @'ONLY' )? 'KEYSPACE'"`
	Name *keyspaceName `parser:"@@?"`
}
