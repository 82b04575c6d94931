"""Rows in SQLite that name files. `python3 store.py DATA [UPLOADS]` checks a copy that no dyno uses."""
import hashlib
import json
import os
import random
import sqlite3
import sys
import uuid

SCHEMA = """
PRAGMA journal_mode = WAL;
PRAGMA synchronous = FULL;
CREATE TABLE IF NOT EXISTS notes (id TEXT PRIMARY KEY);
CREATE TABLE IF NOT EXISTS files (name TEXT PRIMARY KEY, kind TEXT, sha256 TEXT);
CREATE TABLE IF NOT EXISTS accounts (id INTEGER PRIMARY KEY, balance INTEGER, padding BLOB);
CREATE INDEX IF NOT EXISTS by_balance ON accounts (balance);
"""
PAGE_BYTES = 4096
NOTES_PER_FILE = 5


class Store:
    def __init__(self, data, uploads=None):
        self.uploads = uploads or data
        self.db = sqlite3.connect(f'{data}/notes.db', check_same_thread=False)
        self.db.executescript(SCHEMA)

    def add_note(self, id):
        """Also moves money between two random pages, so that a mix of two instants shows in the sum."""
        with self.db:
            row = self.db.execute('INSERT INTO notes VALUES (?)', [id]).lastrowid
            [last] = self.column('SELECT max(id) FROM accounts')
            for amount in (row, -row):
                self.db.execute('UPDATE accounts SET balance = balance + ? WHERE id = ?', [amount, random.randint(1, last)])
            if row % NOTES_PER_FILE == 0:
                self.add_file('note', PAGE_BYTES)

    def add_accounts(self, size):
        with self.db:
            self.db.executemany('INSERT INTO accounts VALUES (NULL, 0, randomblob(3900))', [()] * (size // PAGE_BYTES))
        self.db.execute('PRAGMA wal_checkpoint(TRUNCATE)')

    def swap_files(self, kind, dropped, added, size):
        with self.db:
            old = self.column('SELECT name FROM files WHERE kind = ? LIMIT ?', kind, dropped)
            self.db.executemany('DELETE FROM files WHERE name = ?', [[name] for name in old])
            for _ in range(added):
                self.add_file(kind, size, is_synced=False)
            if os.system(f'sync --file-system {self.uploads}/.') != 0:
                raise OSError('sync failed')
        for name in old:
            os.remove(f'{self.uploads}/{name}')

    def add_file(self, kind, size, is_synced=True):
        id, content = uuid.uuid4().hex, os.urandom(size)
        folder = f'{self.uploads}/{id[:2]}'
        os.makedirs(folder, exist_ok=True)
        with open(f'{self.uploads}/upload.tmp', 'wb') as file:
            file.write(content)
        os.rename(file.name, f'{folder}/{id}')
        for path in [f'{folder}/{id}', folder, self.uploads] if is_synced else []:
            fd = os.open(path, os.O_RDONLY)
            os.fsync(fd)
            os.close(fd)
        self.db.execute('INSERT INTO files VALUES (?, ?, ?)', [f'{id[:2]}/{id}', kind, hashlib.sha256(content).hexdigest()])

    def check(self):
        problems = [f'integrity_check: {line}' for line in self.column('PRAGMA integrity_check') if line != 'ok']
        if self.column('SELECT sum(balance) FROM accounts NOT INDEXED') != [0]:
            problems.append('The accounts do not add up')
        for name, sha256 in self.db.execute('SELECT name, sha256 FROM files'):
            try:
                with open(f'{self.uploads}/{name}', 'rb') as file:
                    if hashlib.sha256(file.read()).hexdigest() != sha256:
                        problems.append(f'{name} has the wrong contents')
            except OSError as error:
                problems.append(str(error))
        return {'problems': problems[:5], 'ids': self.ids()}

    def ids(self):
        return self.column('SELECT id FROM notes')

    def column(self, query, *values):
        return [value for (value,) in self.db.execute(query, values)]


if __name__ == '__main__':
    print(json.dumps(Store(*sys.argv[1:]).check()))
