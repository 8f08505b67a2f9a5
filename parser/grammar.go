package parser

import (
	"sync"

	"github.com/alecthomas/participle/v2"
)

// root is the top rule of the grammar. The parser library participle builds the grammar from one struct per rule, and always takes the
// first alternative that matches. Rules that cannot be expressed that way are hand-written, as types that implement participle.Parseable.
//
// Two conventions make participle's backtracking work. First, the lookahead is unlimited. Second, if an alternative begins by capturing a
// token, that alternative gets a struct of its own. Otherwise participle would not undo the capture when the rest of the alternative
// fails.
//
// The field Statement is optional, which makes participle report the error of the alternative that got furthest into the text. Source:
// Parser.g of 5.0.6.
type root struct {
	Statement *statement `parser:"( @@ ';'* )?"`
}

// statement is any statement. The alternatives are ordered by how frequently applications use them.
type statement struct {
	Select   *selectStatement   `parser:"  @@"`
	Insert   *insertStatement   `parser:"| @@"`
	Update   *updateStatement   `parser:"| @@"`
	Delete   *deleteStatement   `parser:"| @@"`
	Batch    *batchStatement    `parser:"| @@"`
	Use      *keyspaceName      `parser:"| 'USE' @@"`
	Truncate *tableName         `parser:"| 'TRUNCATE' 'COLUMNFAMILY'? @@"`
	Timeout  *timeoutClause     `parser:"@@?"`
	Feed     *feedStatement     `parser:"| @@"`
	Level    *levelStatement    `parser:"| @@"`
	Levels   *listLevels        `parser:"| @@"`
	Create   *createStatement   `parser:"| 'CREATE' @@"`
	Alter    *alterStatement    `parser:"| 'ALTER' @@"`
	Drop     *dropStatement     `parser:"| 'DROP' @@"`
	Describe *describeStatement `parser:"| ( 'DESCRIBE' | 'DESC' ) @@"`
	Grant    *grantStatement    `parser:"| 'GRANT' @@"`
	Revoke   *revokeStatement   `parser:"| 'REVOKE' @@"`
	List     *listStatement     `parser:"| 'LIST' @@"`
	Identity *addIdentity       `parser:"| 'ADD' @@"`
	Note     *noteStatement     `parser:"| @@"`
}

// grammar is built on first use, which takes some milliseconds.
var grammar = sync.OnceValue(func() *participle.Parser[root] {
	return participle.MustBuild[root](participle.Lexer(definition{}), participle.UseLookahead(maxTokens+1))
})

// selectStatement is the grammar rule for a SELECT statement. Its optional clauses must come in a fixed order.
type selectStatement struct {
	Clause       selectClause   `parser:"'SELECT' @@"`
	Table        tableName      `parser:"'FROM' @@"`
	Where        relations      `parser:"( 'WHERE' @@ )?"`
	GroupBy      []selector     `parser:"( 'GROUP' 'BY' @@ ( ',' @@ )* )?"`
	OrderBy      []orderItem    `parser:"( 'ORDER' 'BY' @@ ( ',' @@ )* )?"`
	PerPartition *intValue      `parser:"( 'PER' 'PARTITION' 'LIMIT' @@ )?"`
	Limit        *intValue      `parser:"( 'LIMIT' @@ )?"`
	Filtering    bool           `parser:"( 'ALLOW' @'FILTERING' )?"`
	Bypass       bool           `parser:"( '#BYPASS' @'#CACHE' )?"`
	Timeout      *timeoutClause `parser:"@@?"`
	Hints        *indexHints    `parser:"@@?"`
}

// orderItem is one entry of ORDER BY: column [ANN OF term] [ASC | DESC].
type orderItem struct {
	Head orderHead `parser:"@@"`
	ANN  *term     `parser:"( 'ANN' 'OF' @@ )?"`
	Desc bool      `parser:"( 'ASC' | @'DESC' )?"`
}

// insertStatement is the grammar rule for an INSERT statement, which has either a JSON document or columns and values. IF NOT EXISTS comes
// before USING.
type insertStatement struct {
	Table       tableName     `parser:"'INSERT' 'INTO' @@"`
	JSON        *insertJSON   `parser:"( @@"`
	Values      *insertValues `parser:"| @@ )"`
	IfNotExists bool          `parser:"( 'IF' 'NOT' @'EXISTS' )?"`
	Using       *usingClause  `parser:"@@?"`
}

// insertJSON is the grammar rule for the part "JSON document [DEFAULT NULL | DEFAULT UNSET]" of an INSERT.
type insertJSON struct {
	Document jsonText `parser:"'JSON' @@"`
	Unset    bool     `parser:"( 'DEFAULT' ( 'NULL' | @'UNSET' ) )?"`
}

// insertValues is the rule for (columns) VALUES (terms) in an INSERT. The grammar does not check that the two lists have the same length.
type insertValues struct {
	Columns columnList `parser:"@@"`
	Values  termList   `parser:"'VALUES' @@"`
}

// usingClause is the grammar rule for the USING clause of INSERT, UPDATE and BATCH.
type usingClause struct {
	Parts []usingPart `parser:"'USING' @@ ( 'AND' @@ )*"`
}

// usingPart is the grammar rule for one entry of a USING clause: "TIMESTAMP n", "TTL n" or "TIMEOUT duration".
type usingPart struct {
	Timestamp *intValue      `parser:"  'TIMESTAMP' @@"`
	TTL       *intValue      `parser:"| 'TTL' @@"`
	Timeout   *durationValue `parser:"| '#TIMEOUT' @@"`
}

// updateStatement is the grammar rule for "UPDATE table [USING ..] SET .. WHERE .. [IF ..]".
type updateStatement struct {
	Table tableName    `parser:"'UPDATE' @@"`
	Using *usingClause `parser:"@@?"`
	Set   assignments  `parser:"'SET' @@"`
	Where relations    `parser:"'WHERE' @@"`
	If    *ifClause    `parser:"@@?"`
}

// ifClause is the rule for the IF clause of a write. It tries conditions before IF EXISTS, because a column can be named "exists".
type ifClause struct {
	Conditions []condition `parser:"'IF' ( @@ ( 'AND' @@ )*"`
	Exists     bool        `parser:"| @'EXISTS' )"`
}

// deleteStatement is the grammar rule for "DELETE [columns] FROM table [USING TIMESTAMP n] WHERE .. [IF ..]".
type deleteStatement struct {
	Columns   []deletion   `parser:"'DELETE' ( @@ ( ',' @@ )* )?"`
	Table     tableName    `parser:"'FROM' @@"`
	Using     *deleteUsing `parser:"( @@"`
	Timestamp *intValue    `parser:"| 'USING' 'TIMESTAMP' @@ )?"`
	Where     relations    `parser:"'WHERE' @@"`
	If        *ifClause    `parser:"@@?"`
}

// batchStatement is the grammar rule for "BEGIN [UNLOGGED | COUNTER] BATCH [USING ..] statements APPLY BATCH". Each statement can be
// followed by one semicolon.
type batchStatement struct {
	Kind       string       `parser:"'BEGIN' ( @'UNLOGGED' | @'COUNTER' )? 'BATCH'"`
	Using      *usingClause `parser:"@@?"`
	Statements []batchEntry `parser:"( @@ ';'? )* 'APPLY' 'BATCH'"`
}

// batchEntry is a statement that is allowed in a batch.
type batchEntry struct {
	Insert *insertStatement `parser:"  @@"`
	Update *updateStatement `parser:"| @@"`
	Delete *deleteStatement `parser:"| @@"`
}
