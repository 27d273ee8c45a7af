#include <sqlite3.h>

/* Swift cannot call a variadic function or name SQLITE_TRANSIENT. Each of these returns SQLite's result code. */

/* Makes a misspelled "identifier" an error. By default SQLite takes it for a string. */
static inline int claviger_sqlite_refuse_double_quoted_strings(sqlite3 *connection) {
    const int code = sqlite3_db_config(connection, SQLITE_DBCONFIG_DQS_DDL, 0, (int *)0);
    return code == SQLITE_OK ? sqlite3_db_config(connection, SQLITE_DBCONFIG_DQS_DML, 0, (int *)0) : code;
}

/* Binds a copy of a C string. */
static inline int claviger_sqlite_bind_text_copy(sqlite3_stmt *statement, int index, const char *text) {
    return sqlite3_bind_text(statement, index, text, -1, SQLITE_TRANSIENT);
}

/* Binds bytes, or a copy of them. An empty buffer may have no address, which SQLite would take for NULL. */
static inline int claviger_sqlite_bind_blob(sqlite3_stmt *statement, int index, const void *bytes, long count,
                                            _Bool copies) {
    if (count == 0) return sqlite3_bind_zeroblob(statement, index, 0);
    return sqlite3_bind_blob64(statement, index, bytes, count, copies ? SQLITE_TRANSIENT : SQLITE_STATIC);
}
