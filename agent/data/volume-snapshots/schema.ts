/** The lists of a still tree. Files and folders are identified by `idOf`. */
export const SCHEMA = `
PRAGMA journal_mode = OFF;
PRAGMA synchronous = OFF;
PRAGMA locking_mode = EXCLUSIVE;
PRAGMA cache_size = -16000;
CREATE TABLE folders (id PRIMARY KEY, watch, parent, name, meta) WITHOUT ROWID;
CREATE INDEX folders_by_watch ON folders (watch);
CREATE TABLE entries (folder, name, kind, id, meta, PRIMARY KEY (folder, name)) WITHOUT ROWID;
CREATE INDEX entries_by_id ON entries (id);
CREATE TABLE files (id PRIMARY KEY, stamp, ctime, firstCtime, meta, isWritten, path, seen) WITHOUT ROWID;
CREATE INDEX staged_files ON files (id) WHERE meta IS NOT NULL;
CREATE TABLE dirty (folder, name, PRIMARY KEY (folder, name)) WITHOUT ROWID;
CREATE TABLE placed (path, kind, id, folder, name, meta);
CREATE TABLE late_names (folder, name, id, PRIMARY KEY (folder, name)) WITHOUT ROWID;
CREATE TABLE late_writes (id PRIMARY KEY) WITHOUT ROWID;
BEGIN
`;
