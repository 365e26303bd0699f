/*
 * ClickHouse's dialect, as far as Coppice speaks it: expressions, queries, and the statements
 * of a MergeTree database. Those about users and grants are read by AccessParser.
 *
 * Keywords are not reserved: nearly every one of them may name a column or a function. Types are
 * recognised here only by their extent; io.coppice.language.parse.TypeParser reads what is inside.
 *
 * Every choice is made within a few tokens: where two forms begin alike they share an alternative.
 * ANTLR could look further, but then hostile text would decide how far.
 */
grammar ClickHouse;

options {
  caseInsensitive = true;
  superClass = BoundedParser;
}

// QueryWords tells them from names.
// Those from SIMILAR on exist only in the standard dialect; StandardLexer makes most of them.
tokens { RECURSIVE, INTERVAL_TEXT, ESCAPE, MODIFIER, NATURAL, SIMILAR, GLOB, NULL_TEST, POWER, QUOTIENT, TILDE, MATCH, OPERATOR }

@parser::members {
  /** Whether the next word is a later one of a type's name, as in DOUBLE PRECISION. */
  private boolean continuesType() {
    return _input.LT(1).getText()
        .matches("(?i)CHAR(ACTER)?|LARGE|OBJECT|PRECISION|(UN)?SIGNED|VARYING");
  }

  /** For a word that means something in one place only, and is a plain name in all others. */
  private boolean nextIs(String word) {
    return _input.LT(1).getText().equalsIgnoreCase(word);
  }

  /** Whether LATERAL stands before a query or a function, and names no table. */
  private boolean beginsLateral() {
    return nextIs("LATERAL")
        && (_input.LT(2).getText().equals("(")
            ? _input.LT(3).getText().matches("(?i)SELECT|WITH|VALUES|\\(")
            : _input.LA(2) == ID && _input.LT(3).getText().equals("("));
  }

  /** Whether the next ON ends the query of an INSERT, and begins no condition of a join. */
  private boolean beginsConflict() {
    return _input.LT(2).getText().equalsIgnoreCase("CONFLICT")
        && _input.LT(3).getText().matches("(?i)DO|\\(");
  }

  /** Whether the next comma ends the items of a SELECT, and FROM behind it names no column. */
  private boolean commaBeforeFrom() {
    return _input.LA(2) == FROM && QueryWords.beginsTable(_input.LT(3));
  }
}

@lexer::members {
  /** Whether a comment has lacked its matching end. Looking again would take quadratic time. */
  private boolean unmatched;

  /**
   * Goes on from the first end of a comment to the end that matches its beginning, if comments are
   * nested in it. Where there is no such end, the first one counts.
   */
  private void skipNested() {
    int more = unmatched ? -1 : NestedComments.remainder(_input, _tokenStartCharIndex);
    unmatched = more < 0;
    for (int i = 0; i < more; i++) {
      getInterpreter().consume(_input);
    }
  }

  private final DollarQuotes dollarQuotes = new DollarQuotes();

  /** Reads the token that begins with a dollar sign: a string, or else a name. */
  private void readDollar() {
    int start = _tokenStartCharIndex;
    int word = _input.index() - start;
    boolean name = word > 1 && getText().charAt(1) != '$';
    int string = dollarQuotes.length(_input, start);
    setType(string > 0 ? STRING : name ? ID : UNEXPECTED);
    _input.seek(start);
    setCharPositionInLine(_tokenStartCharPositionInLine);
    for (int left = string > 0 ? string : word; left > 0; left--) {
      getInterpreter().consume(_input);
    }
  }
}

// Entries

singleExpression: expression (AS identifier)? EOF;

singleCreateTable: (createTable | createView | createDictionary) ';'? EOF;

singleTableName: tableName EOF;

singleAlterCommands: alterItem (',' alterItem)* (SETTINGS setting (',' setting)*)? ';'? EOF;

singleSettings: setting (',' setting)* ';'? EOF;

// One of a script's statements; what follows the ';' is not looked at.
oneStatement: statement (';' | EOF);

// INSERT apart, because data may follow that is no SQL.
oneInsert: insert;

statement
  : query
  | rowsQuery
  | explain
  | createTable
  | createView
  | attachView
  | createDictionary
  | functionStatement
  | databaseStatement
  | tableStatement
  | renameStatement
  | alter
  | showStatement (SETTINGS setting (',' setting)*)?
  | describeStatement
  | otherStatement
  ;

// Queries

query: selectUnion outputClause*;

rowsQuery: valueRows | TABLE tableName;

// In brackets, such rows may begin a union.
rowsUnion: rowsQuery (unionWord selectOperand)*;

valueRows: VALUES valueRow (',' valueRow)*;

valueRow: '(' arguments ')';

outputClause
  : INTO OUTFILE STRING how=(APPEND | TRUNCATE)? (COMPRESSION STRING (LEVEL NUMBER)?)?
                                                                               # outfileClause
  | FORMAT formatName                                                          # formatClause
  | SETTINGS setting (',' setting)*                                            # querySettings
  ;

selectUnion: selectOperand (unionWord selectOperand)*;

unionWord: (UNION | INTERSECT | EXCEPT) (ALL | DISTINCT)?;

// Clauses behind the last operand's bracket apply to the whole union.
selectOperand: select | '(' (selectUnion | rowsUnion) ')' sortedBy? limitClause*;

sortedBy: ORDER BY orderElement (',' orderElement)*;

select
  : (WITH recursive=RECURSIVE? withElement (',' withElement)*)?
    SELECT (MODIFIER | distinct)? top? selectItem ({!commaBeforeFrom()}? ',' selectItem)* ','?
    (FROM (source sampling* | joinGroup) commaJoin* join*)?
    (PREWHERE expression)?
    (WHERE expression)?
    (GROUP BY (ALL | groupingSets | direction (',' direction)*))?
    (WITH groupModifier)*
    (HAVING expression)?
    (WINDOW namedWindow (',' namedWindow)*)?
    (QUALIFY expression)?
    (ORDER BY orderElement (',' orderElement)* interpolate?)?
    limitClause*
    (SETTINGS setting (',' setting)*)?
  ;

distinct: DISTINCT (ON '(' expression (',' expression)* ')')?;

// The name is TOP.
top: ID NUMBER (WITH TIES)?;

columnAliases: '(' identifier (',' identifier)* ')';

withElement
  : identifier columnAliases? AS (NOT? MATERIALIZED)?
    '(' (selectUnion | rowsUnion) ')'                                          # withQuery
  | expression (AS identifier)?                                                # withExpression
  ;

selectItem: expression (AS identifier | alias | word=INDEX)?;

// What may name an expression or a table without AS: no word that could begin the next clause.
alias
  : ID
  | QUOTED_ID
  | ADD | AFTER | ALIAS | ALTER | ANALYZE | APPEND | ASSUME | AST | ASYNC | ATTACH | CHANGED | CHECK
  | CLEANUP | CLEAR | CLUSTER | COLUMN | COLUMNS | COMMENT | COMPRESSION | CREATE | CUBE
  | DATABASE | DATABASES | DATE | DEDUPLICATE | DEFAULT | DELAY | DELETE | DESCRIBE | DETACH
  | DETACHED | DISK | DROP | EMPTY | ENGINE | EPHEMERAL | ESTIMATE | EXCHANGE | EXISTS | EXPLAIN
  | EXTRACT | FALSE | FETCH | FIRST | FREEZE | FUNCTION | GRANULARITY | ID_WORD | INFILE
  | BACKUP | RESTORE
  | INSERT | KEY | KILL | LAST | LEVEL | MATERIALIZED | MODIFY | MOVE | MUTATION | NAME | NO
  | OPTIMIZE | OUTER | OUTFILE | PART | PARTITION | PERMANENTLY | PIPELINE | PLAN | RECOMPRESS | REMOVE
  | RENAME | RESET | ROLLUP | SETTING | SHOW | SYNC | SYNTAX | SYSTEM | TABLE | TABLES | TEST
  | TIES | TIMESTAMP | TOTALS | TRUE | TRUNCATE | UNFREEZE | UPDATE | USE | UUID | VOLUME
  | TEMPORARY | VIEW | DICTIONARY | CODEC | STATISTICS | INTERPOLATE | STALENESS | STEP
  | PLACING | REFERENCES | UNIQUE
  ;

source
  : ({beginsLateral()}? lateral=ID)?
    (tableName | tableFunction | STRING | '(' (selectUnion | rowsUnion | explain) ')')
    ((AS identifier | alias | longWord=(ASC | DESC)) columnAliases?)?
  ;

// Joins in brackets. Their first table has a name: a subquery could be told from a union only at its end.
joinGroup: '(' (tableName (AS identifier | alias)? sampling* join+ | joinGroup join*) ')';

// A comma behind ARRAY JOIN never begins a table. If it could, the parser would have to read a whole
// item to tell, and again for each level of nesting.
join
  : LEFT? ARRAY JOIN direction (',' direction)*                                # arrayJoin
  | joinWord* JOIN (source sampling* | joinGroup) joinCondition? commaJoin*    # tableJoin
  ;

commaJoin: ',' (source sampling* | joinGroup);

// In any order; the tree builder knows which go together.
joinWord: NATURAL | GLOBAL | INNER | LEFT | RIGHT | FULL | OUTER | CROSS | ALL | ANY | SEMI | ANTI | ASOF;

joinCondition
  : {!beginsConflict()}? ON expression
  | USING ('(' compoundName (',' compoundName)* ')' | compoundName (',' compoundName)*)
  ;

// The names are GROUPING and SETS.
groupingSets: ID ID '(' arguments ')';

namedWindow: identifier AS window;

window
  : '(' alias? (PARTITION BY arguments)? (ORDER BY orderElement (',' orderElement)*)? frame? ')'
  ;

// The name is ROWS or RANGE.
// The further names are EXCLUDE, and CURRENT ROW or OTHERS.
frame
  : unit=ID (BETWEEN frameBound AND frameBound | frameBound)
    (exclude=ID (GROUP | TIES | (NO | ID) ID))?
  ;

// UNBOUNDED PRECEDING and CURRENT ROW have this form too.
frameBound: value ID;

over: OVER (alias | window);

// The names are WITHIN, FILTER, and RESPECT or IGNORE.
callSuffix
  : (within=ID GROUP '(' sortedBy ')')? (filter=ID '(' WHERE expression ')')? (nulls=ID NULLS)? over?
  ;

// Only a parameterized view has a database.
tableFunction: (identifier '.')? (functionName | NULL) '(' (arguments moreOperands? | bareQuery)? ')';

bareQuery: select (unionWord selectOperand)*;

// A query in brackets that was read as an argument turns out to be the first operand of a union.
moreOperands: (unionWord selectOperand)+;

formatName: identifier | NULL;

sampling: FINAL | SAMPLE ratio (OFFSET ratio)?;

ratio: NUMBER ('/' NUMBER)?;

groupModifier: TOTALS | ROLLUP | CUBE;

orderElement: direction (NULLS (FIRST | LAST))? (COLLATE STRING)? fill?;

// The name is FILL.
fill
  : WITH word=ID (FROM from=expression)? (TO to=expression)? (STEP step=expression)?
    (STALENESS staleness=expression)?
  ;

interpolate: INTERPOLATE ('(' interpolation (',' interpolation)* ')')?;

interpolation: identifier (AS expression)?;

// The names are ROW or ROWS, NEXT and ONLY.
limitClause
  : LIMIT expression ((',' | OFFSET) expression)? (BY arguments | WITH TIES)?
  | OFFSET expression rows=ID?
  | FETCH (FIRST | next=ID) expression? rows=ID (only=ID | WITH TIES)
  ;

explain
  : EXPLAIN kind=(AST | SYNTAX | PLAN | PIPELINE | ESTIMATE | ANALYZE)?
    (explainOption (',' explainOption)*)? statement
  ;

explainOption: identifier '=' value;

insert
  : INSERT (OR (REPLACE | ignore=ID))? INTO TABLE?
    (FUNCTION tableFunction (PARTITION BY expression)? | tableName (AS as=identifier)?) insertColumns?
    (FROM INFILE STRING (COMPRESSION STRING)?)?
    (SETTINGS setting (',' setting)*)?
    (VALUES | FORMAT formatName | selectUnion (FORMAT formatName | onConflict)?)?
  ;

// It may also follow the rows of VALUES, which are read apart.
onConflict
  : ON conflict=ID columnAliases? doing=ID
    (nothing=ID | UPDATE SET columnUpdate (',' columnUpdate)* (WHERE expression)?)
  ;

insertColumns: '(' insertColumn (',' insertColumn)* ')';

insertColumn: columnName | '*' columnsModifier*;

// CREATE TABLE

createTable
  : (CREATE (OR REPLACE)? | REPLACE | ATTACH) TEMPORARY? TABLE (IF NOT EXISTS)? tableName
    (UUID STRING)? onCluster? (FROM STRING)?
    ('(' tableElement (',' tableElement)* ','? ')')?
    (({nextIs("CLONE")}? cloning=ID)? AS tableName)?
    tableClause*
    (EMPTY? AS (selectUnion | tableName))?
  ;

// The table before a UUID is the word INNER.
createView
  : (CREATE (OR REPLACE)? | ATTACH) MATERIALIZED? VIEW (IF NOT EXISTS)? name=tableName
    (UUID uuid=STRING)? onCluster? refresh? (TO target=tableName (UUID inner=STRING)?)?
    ('(' tableElement (',' tableElement)* ','? ')')?
    (tableClause | viewOption)*
    AS selectUnion (COMMENT comment=STRING)?
  ;

attachView
  : ATTACH MATERIALIZED? VIEW (IF NOT EXISTS)? tableName onCluster?
  ;

// REFRESH EVERY, RANDOMIZE FOR and DEPENDS ON.
refresh
  : word=ID (every=ID | AFTER) period=span (OFFSET offset=span)? (randomize=ID FOR spread=span)?
    (depends=ID ON tableName (',' tableName)*)? (SETTINGS setting (',' setting)*)? APPEND?
  ;

span: (NUMBER ID)+;

// A word of POPULATE, DEFINER = user, or SQL SECURITY kind.
viewOption: EMPTY | ID ('=' (identifier | STRING))?;

createDictionary
  : (CREATE (OR REPLACE)? | REPLACE | ATTACH) DICTIONARY (IF NOT EXISTS)? tableName (UUID STRING)?
    onCluster? ('(' attribute (',' attribute)* ','? ')' dictionaryClause*)?
  ;

attribute: columnName attributeType attributeClause*;

attributeType: typeName parenthesized?;

attributeClause
  : DEFAULT expression
  | {nextIs("EXPRESSION")}? ID expression
  | {!nextIs("EXPRESSION")}? ID
  ;

// SOURCE, LAYOUT, LIFETIME and RANGE are recognised by their extent.
dictionaryClause
  : PRIMARY KEY (identifier (',' identifier)* | '(' identifier (',' identifier)* ')')
  | SETTINGS '(' setting (',' setting)* ')'
  | COMMENT STRING
  | ID parenthesized
  ;

functionStatement
  : CREATE (OR REPLACE)? FUNCTION (IF NOT EXISTS)? identifier onCluster? AS ('(' ')' arrow='->')?
    expression
  | DROP FUNCTION (IF EXISTS)? identifier onCluster?
  ;

tableKind: TEMPORARY? TABLE | VIEW | DICTIONARY;

onCluster: ON CLUSTER (identifier | STRING);

tableName: (identifier '.')? identifier;

// The other statements

databaseStatement
  : (CREATE | ATTACH) DATABASE (IF NOT EXISTS)? identifier (UUID STRING)? onCluster?
    (ENGINE '='? function)? (SETTINGS setting (',' setting)*)? (COMMENT STRING)? # createDatabase
  | CREATE {nextIs("SCHEMA")}? ID (IF NOT EXISTS)? identifier                  # createSchema
  | DROP {nextIs("SCHEMA")}? ID (IF EXISTS)? identifier behavior=ID?           # dropSchema
  | DROP DATABASE (IF EXISTS)? (IF EMPTY)? identifier onCluster? (SYNC | NO DELAY)?
    (SETTINGS setting (',' setting)*)?                                         # dropDatabase
  | DETACH DATABASE (IF EXISTS)? identifier onCluster? PERMANENTLY?            # detachDatabase
  ;

tableStatement
  : DROP tableKind (IF EXISTS)? (IF EMPTY)? tableName (',' tableName)* onCluster? (SYNC | NO DELAY)?
    (SETTINGS setting (',' setting)*)?                                         # dropTable
  | DETACH (TABLE | VIEW | DICTIONARY) (IF EXISTS)? tableName onCluster? PERMANENTLY? (SYNC | NO DELAY)?
                                                                               # detachTable
  | {nextIs("UNDROP")}? ID TABLE tableName (UUID STRING)? onCluster?           # undropTable
  | TRUNCATE TABLE? (IF EXISTS)? tableName onCluster? (SYNC | NO DELAY)?
    (SETTINGS setting (',' setting)*)?                                         # truncateTable
  | CHECK TABLE tableName (PARTITION partition | PART STRING)?
    (SETTINGS setting (',' setting)*)? (FORMAT formatName)?                    # checkTable
  | OPTIMIZE TABLE tableName onCluster? (PARTITION partition)? (FINAL | {nextIs("FORCE")}? force=ID)?
    (DEDUPLICATE (BY arguments)?)? CLEANUP? (SETTINGS setting (',' setting)*)? # optimizeTable
  | DELETE FROM tableName tableAlias? onCluster? (USING furtherTables)? (IN PARTITION partition)?
    (WHERE expression)? (SETTINGS setting (',' setting)*)?                     # deleteRows
  | {nextIs("MERGE")}? ID INTO tableName tableAlias? onCluster? USING (source sampling* | joinGroup)
    (ON expression | USING columnAliases) mergeCase+ (SETTINGS setting (',' setting)*)?
                                                                               # mergeRows
  | UPDATE tableName tableAlias? onCluster? SET columnUpdate (',' columnUpdate)* (FROM furtherTables)?
    (IN PARTITION partition)? (WHERE expression)? (SETTINGS setting (',' setting)*)?
                                                                               # updateRows
  | COMMENT ON (TABLE | VIEW | COLUMN) identifier ('.' identifier)* IS (STRING | NULL)
                                                                               # commentOn
  ;

tableAlias: AS identifier | alias;

furtherTables: (source sampling* | joinGroup) commaJoin* join*;

// The side is SOURCE or TARGET.
mergeCase: WHEN NOT? matched=ID (BY side=ID)? (AND expression)? THEN mergeAction;

mergeAction
  : UPDATE (SET ('*' | columnUpdate (',' columnUpdate)*) | BY (NAME | position=ID))?
  | DELETE
  | INSERT (insertColumns? VALUES valueRow | DEFAULT VALUES | '*' | BY (NAME | position=ID))?
  | doing=ID nothing=ID
  ;

renameStatement
  : RENAME (TABLE | DICTIONARY)? renamePair (',' renamePair)* onCluster?                      # renameTables
  | RENAME DATABASE (IF EXISTS)? identifier TO identifier onCluster?           # renameDatabase
  | EXCHANGE (TABLES | {nextIs("DICTIONARIES")}? ID) tableName AND tableName onCluster?                         # exchangeTables
  ;

renamePair: (IF EXISTS)? tableName TO tableName;

alter
  : ALTER TABLE tableName onCluster?
    (alterItem (',' alterItem)* (SETTINGS setting (',' setting)*)? | RENAME TO identifier)
  | CREATE UNIQUE? INDEX (IF NOT EXISTS)? identifier ON tableName onCluster? direction
    (TYPE function)? (GRANULARITY NUMBER)? (SETTINGS setting (',' setting)*)?
  | DROP INDEX (IF EXISTS)? identifier (ON tableName onCluster?)? (SETTINGS setting (',' setting)*)?
  ;

alterItem: alterCommand | '(' alterCommand ')';

alterCommand
  : ADD COLUMN? (IF NOT EXISTS)? columnSpec place?                             # addColumn
  | (MODIFY | ALTER) COLUMN (IF EXISTS)? columnName columnChange place?        # modifyColumn
  | kind=(DROP | CLEAR | MATERIALIZE) what=(COLUMN | INDEX | PROJECTION | CONSTRAINT | STATISTICS)
    (IF EXISTS)? columnName (',' columnName)* (IN PARTITION partition)?        # dropElement
  | RENAME COLUMN (IF EXISTS)? columnName TO columnName                        # renameColumn
  | COMMENT COLUMN (IF EXISTS)? columnName STRING                              # commentColumn
  | ADD INDEX (IF NOT EXISTS)? identifier expression TYPE function (GRANULARITY NUMBER)? place?
                                                                               # addIndex
  | ADD CONSTRAINT (IF NOT EXISTS)? identifier kind=(CHECK | ASSUME) expression
                                                                               # addConstraint
  | ADD PROJECTION (IF NOT EXISTS)? identifier projectionBody place?           # addProjection
  | kind=(ADD | MODIFY) STATISTICS (IF NOT EXISTS)? identifier (',' identifier)*
    TYPE function (',' function)*                                              # setStatistics
  | MODIFY ORDER BY direction                                                  # modifyOrderBy
  | MODIFY SAMPLE BY expression                                                # modifySampleBy
  | REMOVE what=(SAMPLE | TTL) BY?                                             # removeFromTable
  | MODIFY TTL ttlElement (',' ttlElement)*                                    # modifyTtl
  | MATERIALIZE TTL (IN PARTITION partition)?                                  # materializeTtl
  | MODIFY SETTING setting (',' setting)*                                      # modifySetting
  | RESET SETTING identifier (',' identifier)*                                 # resetSetting
  | MODIFY COMMENT STRING                                                      # modifyComment
  | MODIFY ID selectUnion                                                      # modifyQuery
  | DELETE (IN PARTITION partition)? WHERE expression                          # deleteMutation
  | UPDATE assignment (',' assignment)* (IN PARTITION partition)? WHERE expression
                                                                               # updateMutation
  | kind=(DROP | DETACH | ATTACH) DETACHED? (PARTITION partition | PART STRING)
    (FROM tableName)?                                                          # partitionCommand
  | REPLACE PARTITION partition FROM tableName                                 # replacePartition
  | MOVE (PARTITION partition | PART STRING) TO
    (TABLE tableName | kind=(DISK | VOLUME | ID) STRING)                          # movePartition
  | FREEZE (PARTITION partition)? (WITH NAME STRING)?                          # freezePartition
  | UNFREEZE (PARTITION partition)? WITH NAME STRING                           # unfreezePartition
  | FETCH (PARTITION partition | PART STRING) FROM STRING                      # fetchPartition
  | {nextIs("APPLY")}? ID words+=ID words+=ID? (IN PARTITION partition)?       # applyPending
  | {nextIs("FORGET")}? ID PARTITION partition                                 # forgetPartition
  ;

place: FIRST | AFTER columnName;

columnSpec: columnName dataType? columnClause*;

columnChange
  : REMOVE kind=(DEFAULT | MATERIALIZED | ALIAS | EPHEMERAL | COMMENT | CODEC | TTL | SETTINGS)
                                                                               # removeProperty
  | MODIFY SETTING setting (',' setting)*                                      # columnSetting
  | RESET SETTING identifier (',' identifier)*                                 # columnResetSetting
  | (SET DEFAULT expression | DROP DEFAULT)                                    # setDefault
  | (SET | DROP) NOT NULL                                                      # setNotNull
  | (SET data=ID TYPE | TYPE)? dataType? columnClause*                         # changeColumn
  ;

partition: ALL | ID_WORD STRING | expression;

showStatement
  : SHOW CREATE (tableKind | DATABASE)? tableName (SETTINGS setting (',' setting)*)?
    (FORMAT formatName (SETTINGS setting (',' setting)*)?)?                    # showCreate
  | SHOW TEMPORARY TABLES showFilter (FORMAT formatName)?                      # showTemporary
  | SHOW FULL? TABLES ((FROM | IN) identifier)? showFilter (FORMAT formatName)?
                                                                               # showTables
  | SHOW DATABASES showFilter (FORMAT formatName)?                             # showDatabases
  | SHOW words+=(ID | FULL | COLUMNS | INDEX)+ (FROM | IN) tableName ((FROM | IN) identifier)? showFilter
    (FORMAT formatName)?                                                       # showColumns
  | SHOW (SETTING | CLUSTER) (identifier | STRING) (FORMAT formatName)?        # showOne
  | SHOW CHANGED? SETTINGS showFilter (FORMAT formatName)?                     # showSettings
  | SHOW identifier showFilter (FORMAT formatName)?                            # showOther
  ;

showFilter: (NOT? kind=(LIKE | ILIKE) STRING)? (WHERE expression)? (LIMIT NUMBER)?;

describeStatement
  : (DESCRIBE | DESC) TABLE? (tableName | tableFunction | STRING | '(' selectUnion ')')
    (SETTINGS setting (',' setting)*)?
    (FORMAT formatName (SETTINGS setting (',' setting)*)?)?                    # describeTable
  | EXISTS (tableKind | DATABASE)? tableName (FORMAT formatName)?              # existsTable
  ;

otherStatement
  : USE DATABASE? identifier                                                   # useDatabase
  | SET setting (',' setting)*                                                 # setSettings
  | SYSTEM SYNC ID (onCluster tableName | tableName onCluster?) (IF EXISTS)?
    (ID (FROM STRING (',' STRING)*)?)?                                         # syncReplica
  | SYSTEM (SYNC | RESTORE) DATABASE ID
    (onCluster identifier | identifier onCluster?) ID?                         # databaseReplica
  | SYSTEM DROP DATABASE ID STRING (FROM ID STRING)?
    (FROM (DATABASE identifier | ID STRING))? (WITH TABLES)?
    onCluster?                                                                 # dropDatabaseReplica
  | SYSTEM DROP ID STRING
    (FROM (TABLE tableName | DATABASE identifier | ID STRING))? onCluster?     # dropReplica
  | SYSTEM SET ID STRING TO NUMBER IN TABLE tableName                          # setProducer
  | SYSTEM ID ID FROM (TABLE tableName | ID STRING) TO TABLE tableName         # copyProducers
  | SYSTEM ID DICTIONARY onCluster? STRING                                     # reloadNamed
  | SYSTEM UNFREEZE WITH NAME STRING                                           # systemUnfreeze
  | SYSTEM ID ID STRING                                                        # waitDdl
  | SYSTEM identifier+ ('.' identifier)? onCluster tableName?
    (SETTINGS setting (',' setting)*)?                                         # systemCommand
  | SYSTEM identifier+ ('.' identifier)? (SETTINGS setting (',' setting)*)?    # systemCommand
  | KILL (MUTATION | ID) onCluster? WHERE expression (SYNC | ASYNC | TEST)?
    (FORMAT formatName)?                                                       # kill
  | BACKUP backupElement (',' backupElement)* onCluster? TO backupPlace        # backup
  | RESTORE backupElement (',' backupElement)* onCluster? FROM backupPlace     # backup
  ;

// The name is PARTITIONS.
backupElement
  : (TABLE | VIEW | DICTIONARY) tableName (AS tableName)?
    ((PARTITION | plural=ID) partition (',' partition)*)?                      # backupOfTable
  | DATABASE identifier (AS identifier)? exceptTables?                         # backupOfDatabase
  | ALL (EXCEPT (DATABASE | DATABASES) identifier (',' identifier)*)?
    exceptTables?                                                              # backupOfAll
  ;

exceptTables: EXCEPT (TABLE | TABLES) tableName (',' tableName)*;

backupPlace
  : backupLocation (SETTINGS backupSetting (',' backupSetting)*)? (SYNC | ASYNC)?
    (FORMAT formatName)?
  ;

backupLocation: (ID | DISK) '(' (STRING (',' STRING)*)? ')';

backupSetting: identifier '=' backupLocation | setting;

columnsModifier
  : EXCEPT ('(' (identifier (',' identifier)* | STRING) ')' | identifier | STRING)
                                                                               # exceptColumns
  | {nextIs("APPLY")}? ID
    ('(' expression ')' | (expressionName '->')? functionName (open='(' arguments? ')')?)
                                                                               # applyColumns
  | REPLACE ('(' expression AS identifier (',' expression AS identifier)* ')' | expression AS identifier)
                                                                               # replaceColumns
  ;

tableElement
  : INDEX identifier expression TYPE function (GRANULARITY NUMBER)?            # indexElement
  | CONSTRAINT identifier kind=(CHECK | ASSUME) expression                     # constraintElement
  | CHECK '(' expression ')'                                                   # checkElement
  | PROJECTION identifier projectionBody                                       # projectionElement
  | (CONSTRAINT identifier)? PRIMARY KEY expression                            # primaryKeyElement
  | (CONSTRAINT identifier)? (UNIQUE columnAliases | foreign=ID KEY columnAliases references)
    notEnforced?                                                               # keyElement
  | columnSpec                                                                 # columnElement
  ;

// The names are CASCADE, RESTRICT and ACTION.
references
  : REFERENCES tableName columnAliases? (ON (DELETE | UPDATE) (NO? ID | SET (NULL | DEFAULT)))*
  ;

notEnforced: NOT ID;

projectionBody
  : (parenthesizedSelect=parenthesized | INDEX projectionKey TYPE identifier) (WITH SETTINGS parenthesizedSettings=parenthesized)?
  ;

projectionKey: expression (',' expression)*;

columnName: (anyName | MODIFIER | SELECT | WITH | CAST | SUBSTRING | TRIM | CODEC | STATISTICS | INTERVAL | CASE) ('.' identifier)*;

columnClause
  : (CONSTRAINT identifier)? NOT? NULL                                         # nullClause
  | kind=(DEFAULT | MATERIALIZED | ALIAS) expression                           # defaultClause
  | EPHEMERAL expression?                                                      # ephemeralClause
  | COMMENT STRING                                                             # commentClause
  | CODEC '(' function (',' function)* ')'                                     # codecClause
  | STATISTICS '(' function (',' function)* ')'                                # statisticsClause
  | TTL expression                                                             # columnTtlClause
  | COLLATE identifier                                                         # collateClause
  | SETTINGS '(' setting (',' setting)* ')'                                    # columnSettingsClause
  | (CONSTRAINT identifier)? PRIMARY KEY                                       # columnKeyClause
  | (CONSTRAINT identifier)? CHECK '(' expression ')'                          # checkClause
  | (CONSTRAINT identifier)? (UNIQUE | references) notEnforced?                # keyClause
  ;

tableClause
  : ENGINE '='? (function | NULL ('(' ')')?)                                   # engineClause
  | PARTITION BY expression                                                    # partitionClause
  | PRIMARY KEY expression                                                     # primaryKeyClause
  | ORDER BY direction                                                         # orderClause
  | SAMPLE BY expression                                                       # sampleClause
  | TTL ttlElement (',' ttlElement)*                                           # ttlClause
  | SETTINGS setting (',' setting)*                                            # settingsClause
  | COMMENT STRING                                                             # tableCommentClause
  ;

// A name with or without arguments: an engine, a codec, an index type.
function: identifier ('(' arguments? ')')?;

setting: identifier ('=' (value | map))?;

map: '{' (STRING ':' STRING (',' STRING ':' STRING)*)? '}';

ttlElement: expression ttlAction?;

ttlAction
  : DELETE (WHERE expression)?                                                 # deleteAction
  | WHERE expression                                                           # deleteAction
  | TO kind=(DISK | VOLUME) (IF EXISTS)? STRING                                # moveAction
  | RECOMPRESS CODEC '(' function (',' function)* ')'                          # recompressAction
  | GROUP BY expression (',' expression)* (SET assignment (',' assignment)*)?  # groupAction
  ;

assignment: identifier '=' expression;

// The names before the column are those of the statement's table.
columnUpdate: (identifier '.')* assignment;

// Types, by extent

dataType: typeName typeWord* parenthesized? TIME_ZONE? (dimension | ARRAY)*;

// Any other word behind it is an alias, and [1] is an element of the value.
castType: typeName ({continuesType()}? typeWord)* parenthesized? TIME_ZONE? ('[' ']')*;

dimension: '[' NUMBER? ']';

typeName: ID | QUOTED_ID | ARRAY | DATE | TIMESTAMP | SET | UUID;

typeWord: ID;

parenthesized: '(' (parenthesized | ~('(' | ')'))* ')';

// Expressions. Within a rule, an earlier operator binds more tightly.

expression
  : expression AND expression                                                  # andExpression
  | expression OR expression                                                   # orExpression
  | <assoc=right> expression '?' expression ':' expression                     # ternaryExpression
  | value                                                                      # valueExpression
  | lambdaParameters '->' expression                                           # lambda
  ;

lambdaParameters: expressionName | '(' expressionName (',' expressionName)* ')';

value
  : value '::' castType                                                        # castValue
  | value '[' (expression (',' expression)*)? ']'                              # elementValue
  | value '[' first=expression? ':' last=expression? ']'                       # sliceValue
  | value '.' (NUMBER | identifier | '*' columnsModifier*)                     # memberValue
  | '-' value                                                                  # negateValue
  | '+' value                                                                  # plusValue
  | value AT_TIME_ZONE value                                                   # zoneValue
  | value op=POWER value                                                       # signValue
  | value op=('*' | '/' | '%' | MOD | DIV | QUOTIENT) value                    # binaryValue
  | value op=('+' | '-') value                                                 # binaryValue
  | TILDE value                                                                # complementValue
  | value op=('||' | OPERATOR) value                                           # signValue
  | value
    ( op=('=' | '==' | '!=' | '<>' | '<=>' | '<' | '<=' | '>' | '>=')
    | NOT? op=(LIKE | ILIKE | REGEXP | SIMILAR | GLOB)
    | op=(TILDE | MATCH)
    // UPDATE a = 1 IN PARTITION (2) WHERE …: no function of that name.
    | {_input.LA(2) != PARTITION || !_input.LT(3).getText().equals("(")}? GLOBAL? NOT? op=IN
    ) value                                                                    # comparisonValue
  | value ESCAPE STRING                                                        # escapeValue
  | value NOT? BETWEEN MODIFIER? value AND value                               # betweenValue
  | value IS NOT? DISTINCT FROM value                                          # distinctValue
  | value IS NOT? (NULL | TRUE | FALSE | unknown=ID)                           # isNullValue
  | value NULL_TEST                                                            # nullTestValue
  | NOT value                                                                  # notValue
  | primary                                                                    # primaryValue
  ;

primary
  : NUMBER                                                                     # numberPrimary
  | (STRING | HEX_STRING | BIN_STRING)                                         # stringPrimary
  | NULL                                                                       # nullPrimary
  | (TRUE | FALSE)                                                             # boolPrimary
  | CASE expression? (WHEN expression THEN expression)+ (ELSE expression)? END # casePrimary
  | CAST '(' expression (AS dataType | ',' expression) ')'                     # castPrimary
  | EXTRACT '(' identifier FROM expression ')'                                 # extractPrimary
  | SUBSTRING '(' expression (FROM expression (FOR expression)? | (',' expression)*) ')'
                                                                               # substringPrimary
  | TRIM '(' (kind=(BOTH | LEADING | TRAILING) (FROM | expression FROM) expression
             | expression ((FROM | comma=',') expression)?) ')'                # trimPrimary
  | INTERVAL value unit=ID                                                     # intervalPrimary
  | INTERVAL (STRING | INTERVAL_TEXT)                                          # intervalTextPrimary
  | (DATE | TIMESTAMP) STRING                                                  # datePrimary
  | {nextIs("TIME")}? ID STRING                                                # timePrimary
  | '(' (select (unionWord selectOperand)* | rowsUnion) ')'                    # subqueryPrimary
  | (ALL | ANY | ARRAY | ID) '(' bareQuery ')'                                 # queryCallPrimary
  | '.' NUMBER                                                                 # fractionPrimary
  | '(' arguments? (',' | moreOperands)? ')'                                   # tuplePrimary
  | '[' arguments? ']'                                                         # arrayPrimary
  | VIEW '(' bareQuery ')'                                                     # viewPrimary
  | EXISTS '(' selectUnion ')'                                                 # existsPrimary
  | COLUMNS '(' STRING ')' columnsModifier*                                    # matchingColumnsPrimary
  | functionName '(' DISTINCT direction (',' direction)* sortedBy? ')' callSuffix
                                                                               # distinctCallPrimary
  | functionName '(' MODIFIER? (first=arguments (moreOperands | sortedBy | placing)?)? ')'
    (parametric='(' DISTINCT? second=arguments? ')')? callSuffix               # callPrimary
  | compoundName                                                               # namePrimary
  | '*' columnsModifier*                                                       # asteriskPrimary
  ;

arguments: direction (',' direction)*;

placing: PLACING expression FROM expression (FOR expression)?;

// The direction belongs to ORDER BY; the tree builder refuses it elsewhere.
direction: expression (AS identifier)? (ASC | DESC)?;

compoundName: expressionName nameStep*;

// A subcolumn of JSON may be a type, a sub-object, a value or sub-object, or arrays of objects.
nameStep: '.' mark=(':' | '^' | '@')? identifier (levels+='[' ']')*;

identifier: expressionName | SELECT | WITH;

// What an expression may begin with. SELECT and WITH begin queries; where none can begin, QueryWords
// makes them an ID.
expressionName
  : anyName | INDEX | CONSTRAINT | PROJECTION | PRIMARY | CAST | SUBSTRING | TRIM | CODEC | STATISTICS
  ;

functionName: anyName | INDEX | CONSTRAINT | PROJECTION | PRIMARY;

anyName
  : ID
  | QUOTED_ID
  | ADD | AFTER | ALIAS | ALL | ALTER | ANALYZE | AND | APPEND | AS | ASC | ASSUME | AST | ASYNC | ATTACH
  | BETWEEN | BY | CHANGED | CHECK | CLEANUP | CLEAR | CLUSTER | COLLATE | COLUMN | COLUMNS
  | COMMENT | COMPRESSION | CREATE | CUBE | DATABASE | DATABASES | DATE | DEDUPLICATE | DEFAULT
  | DELAY | DELETE | DESC | DESCRIBE | DETACH | DETACHED | DISK | DISTINCT | DIV | DROP | ELSE
  | EMPTY | END | ENGINE | EPHEMERAL | ESTIMATE | EXCEPT | EXCHANGE | EXISTS | EXPLAIN | EXTRACT
  | FALSE | FETCH | FINAL | FIRST | FOR | FORMAT | FREEZE | FROM | FULL | FUNCTION | GLOBAL
  | GRANULARITY | GROUP | HAVING | ID_WORD | IF | ILIKE | IN | INFILE | INSERT | INTERSECT | INTO
  | BACKUP | RESTORE
  | IS | KEY | KILL | LAST | LEVEL | LIKE | LIMIT | MATERIALIZE | MATERIALIZED | MOD | MODIFY
  | MOVE | MUTATION | NAME | NO | NULLS | OFFSET | ON | OPTIMIZE | OR | ORDER | OUTFILE | PART
  | PARTITION | PERMANENTLY | PIPELINE | PLAN | PREWHERE | RECOMPRESS | REGEXP | REMOVE | RENAME
  | REPLACE | RESET | ROLLUP | SAMPLE | SET | SETTING | SETTINGS | SHOW | SYNC | SYNTAX | SYSTEM
  | TABLE | TABLES | TEST | THEN | TIES | TIMESTAMP | TO | TOTALS | TRUE | TRUNCATE | TTL | TYPE
  | UNFREEZE | UNION | UPDATE | USE | UUID | VALUES | VOLUME | WHEN | WHERE
  | TEMPORARY | VIEW | DICTIONARY
  | ANTI | ANY | ARRAY | ASOF | CROSS | INNER | JOIN | LEFT | OUTER | OVER | QUALIFY | RIGHT
  | SEMI | USING | WINDOW | INTERPOLATE | STALENESS | STEP
  | NATURAL | PLACING | REFERENCES | UNIQUE | NULL_TEST
  ;

// Words

ADD: 'ADD';
AFTER: 'AFTER';
ALIAS: 'ALIAS';
ALL: 'ALL';
ALTER: 'ALTER';
ANALYZE: 'ANALYZE';
AND: 'AND';
ANTI: 'ANTI';
ANY: 'ANY';
APPEND: 'APPEND';
ARRAY: 'ARRAY';
AS: 'AS';
ASC: 'ASC' | 'ASCENDING';
ASOF: 'ASOF';
ASSUME: 'ASSUME';
AST: 'AST';
ASYNC: 'ASYNC';
AT_TIME_ZONE: 'AT' [ \t\r\n]+ 'TIME' [ \t\r\n]+ 'ZONE';
ATTACH: 'ATTACH';
BETWEEN: 'BETWEEN';
BOTH: 'BOTH';
BY: 'BY';
CASE: 'CASE';
CAST: 'CAST';
CHANGED: 'CHANGED';
CHECK: 'CHECK';
CLEANUP: 'CLEANUP';
CLEAR: 'CLEAR';
CLUSTER: 'CLUSTER';
CODEC: 'CODEC';
COLLATE: 'COLLATE';
COLUMN: 'COLUMN';
COLUMNS: 'COLUMNS';
COMMENT: 'COMMENT';
COMPRESSION: 'COMPRESSION';
CONSTRAINT: 'CONSTRAINT';
CREATE: 'CREATE';
CROSS: 'CROSS';
CUBE: 'CUBE';
DATABASE: 'DATABASE';
DATABASES: 'DATABASES';
DATE: 'DATE';
DEDUPLICATE: 'DEDUPLICATE';
DEFAULT: 'DEFAULT';
DELAY: 'DELAY';
DELETE: 'DELETE';
DESC: 'DESC' | 'DESCENDING';
DESCRIBE: 'DESCRIBE';
DETACH: 'DETACH';
DETACHED: 'DETACHED';
DICTIONARY: 'DICTIONARY';
DISK: 'DISK';
DISTINCT: 'DISTINCT';
DIV: 'DIV';
DROP: 'DROP';
ELSE: 'ELSE';
EMPTY: 'EMPTY';
END: 'END';
ENGINE: 'ENGINE';
EPHEMERAL: 'EPHEMERAL';
ESTIMATE: 'ESTIMATE';
EXCEPT: 'EXCEPT';
EXCHANGE: 'EXCHANGE';
EXISTS: 'EXISTS';
EXPLAIN: 'EXPLAIN';
EXTRACT: 'EXTRACT';
FALSE: 'FALSE';
FETCH: 'FETCH';
FINAL: 'FINAL';
FIRST: 'FIRST';
FOR: 'FOR';
FORMAT: 'FORMAT';
FREEZE: 'FREEZE';
FROM: 'FROM';
FULL: 'FULL';
FUNCTION: 'FUNCTION';
GLOBAL: 'GLOBAL';
GRANULARITY: 'GRANULARITY';
GROUP: 'GROUP';
HAVING: 'HAVING';
ID_WORD: 'ID';
IF: 'IF';
ILIKE: 'ILIKE';
IN: 'IN';
INDEX: 'INDEX';
INFILE: 'INFILE';
INNER: 'INNER';
INSERT: 'INSERT';
INTERPOLATE: 'INTERPOLATE';
INTERSECT: 'INTERSECT';
INTERVAL: 'INTERVAL';
INTO: 'INTO';
IS: 'IS';
JOIN: 'JOIN';
KEY: 'KEY';
KILL: 'KILL';
BACKUP: 'BACKUP';
RESTORE: 'RESTORE';
LAST: 'LAST';
LEADING: 'LEADING';
LEFT: 'LEFT';
LEVEL: 'LEVEL';
LIKE: 'LIKE';
LIMIT: 'LIMIT';
MATERIALIZE: 'MATERIALIZE';
MATERIALIZED: 'MATERIALIZED';
MOD: 'MOD';
MODIFY: 'MODIFY';
MOVE: 'MOVE';
MUTATION: 'MUTATION';
NAME: 'NAME';
NO: 'NO';
NOT: 'NOT';
NULL: 'NULL';
NULLS: 'NULLS';
OFFSET: 'OFFSET';
ON: 'ON';
OPTIMIZE: 'OPTIMIZE';
OR: 'OR';
ORDER: 'ORDER';
OUTER: 'OUTER';
OUTFILE: 'OUTFILE';
OVER: 'OVER';
PART: 'PART';
PARTITION: 'PARTITION';
PERMANENTLY: 'PERMANENTLY';
PIPELINE: 'PIPELINE';
PLACING: 'PLACING';
PLAN: 'PLAN';
PREWHERE: 'PREWHERE';
PRIMARY: 'PRIMARY';
PROJECTION: 'PROJECTION';
QUALIFY: 'QUALIFY';
RECOMPRESS: 'RECOMPRESS';
REFERENCES: 'REFERENCES';
REGEXP: 'REGEXP';
REMOVE: 'REMOVE';
RENAME: 'RENAME';
REPLACE: 'REPLACE';
RESET: 'RESET';
RIGHT: 'RIGHT';
ROLLUP: 'ROLLUP';
SAMPLE: 'SAMPLE';
SELECT: 'SELECT';
SEMI: 'SEMI';
SET: 'SET';
SETTING: 'SETTING';
SETTINGS: 'SETTINGS';
SHOW: 'SHOW';
STALENESS: 'STALENESS';
STATISTICS: 'STATISTICS';
STEP: 'STEP';
SUBSTRING: 'SUBSTRING';
SYNC: 'SYNC';
SYNTAX: 'SYNTAX';
SYSTEM: 'SYSTEM';
TABLE: 'TABLE';
TABLES: 'TABLES';
TEMPORARY: 'TEMPORARY';
TEST: 'TEST';
THEN: 'THEN';
TIES: 'TIES';
TIMESTAMP: 'TIMESTAMP';
TIME_ZONE: 'WITH' 'OUT'? [ \t\r\n]+ 'TIME' [ \t\r\n]+ 'ZONE';
TO: 'TO';
TOTALS: 'TOTALS';
TRAILING: 'TRAILING';
TRIM: 'TRIM';
TRUE: 'TRUE';
TRUNCATE: 'TRUNCATE';
TTL: 'TTL';
TYPE: 'TYPE';
UNFREEZE: 'UNFREEZE';
UNION: 'UNION';
UNIQUE: 'UNIQUE';
UPDATE: 'UPDATE';
USE: 'USE';
USING: 'USING';
UUID: 'UUID';
VALUES: 'VALUES';
VIEW: 'VIEW';
VOLUME: 'VOLUME';
WHEN: 'WHEN';
WHERE: 'WHERE';
WINDOW: 'WINDOW';
WITH: 'WITH';

// Literals and names

HEX_STRING: 'X' '\'' [0-9A-F]* '\'';
BIN_STRING: 'B' '\'' [01]* '\'';
STRING: '\'' (~['\\] | '\\' . | '\'\'')* '\'';
// {name:Type}. The tree builder, or a Template, knows it by its brace.
NAME_PARAMETER: PARAMETER_NAME 'IDENTIFIER' ' '* '}' -> type(QUOTED_ID);
VALUE_PARAMETER: PARAMETER_NAME ~[{}]+ '}' -> type(STRING);
fragment PARAMETER_NAME: '{' [ \t\r\n]* [A-Z_] [A-Z0-9_]* [ \t\r\n]* ':' ' '*;
// No token keeps this type.
HEREDOC: '$' [A-Z0-9_$]* {readDollar();};
QUOTED_ID
  : '`' (~[`\\] | '\\' . | '``')* '`'
  | '"' (~["\\] | '\\' . | '""')* '"'
  ;
NUMBER
  : '0X' [0-9A-F]+
  | '0B' [01]+
  | [0-9] [0-9_]* ('.' [0-9_]*)? ('E' [+-]? [0-9]+)?
  ;
// After NUMBER, which wins where both match: 1e3 and 0x1F are numbers, 2031_sales is a name.
ID
  : [A-Z_] [A-Z0-9_$]*
  | [0-9] [0-9_]* [A-Z] [A-Z0-9_$]*
  ;

LINE_COMMENT: ('--' | '#!' | '# ') ~[\r\n]* -> skip;
BLOCK_COMMENT: '/*' .*? '*/' {skipNested();} -> skip;
SPACE: [ \t\r\n\u000B\f\u00A0\uFEFF]+ -> skip;

// So that the lexer never fails: what it does not know, the parser reports.
UNEXPECTED: .;
