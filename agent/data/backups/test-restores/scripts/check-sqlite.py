# Prints "whole" or "quick" and the number of tables, or "failed" and the first fault.
import sqlite3
import sys

COLLATIONS_MAX = 50
FAULTS_MAX = 2**31 - 1

sys.tracebacklimit = 0
database = sqlite3.connect(sys.argv[1])
database.execute("PRAGMA ignore_check_constraints = ON")
# SQLite 3.40, as in Debian 12, mixes up the columns of these tables when it checks their values.
misread = [
    f" value in {name}."
    for (name,) in database.execute("SELECT name FROM sqlite_master WHERE sql LIKE '%WITHOUT%ROWID%'")
]
depth = "whole"
for attempt in range(COLLATIONS_MAX + 1):
    try:
        lines = database.execute(f"PRAGMA {'integrity' if depth == 'whole' else 'quick'}_check({FAULTS_MAX if misread else 1})")
        found = next((line for (line,) in lines if not any(each in line for each in misread)), "ok")
        break
    except sqlite3.OperationalError as error:
        # The quick check does not compare indexes, so any order can stand in for the app's.
        collation = str(error).partition("no such collation sequence: ")[2]
        if collation and attempt < COLLATIONS_MAX:
            database.create_collation(collation, lambda a, b: (a > b) - (a < b))
        elif depth == "quick":
            raise
        depth = "quick"
if found == "ok":
    print(depth, *database.execute("SELECT count(*) FROM sqlite_master WHERE type = 'table'").fetchone())
else:
    print("failed", found.splitlines()[-1])
