import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const AGENT = join(import.meta.dirname, '../../../agent');
const HAS_USER_PATH = /\btarget\.path\b|\bconfig\.backupDir\b|\b(DirectoryStorage|FileCalls|helperCalls)\b/;
const TOUCHES_FILES =
  /from '(node:(fs|child_process)|.*(outside\/(replace|run)|keep-room|paced-file|remove-tree)\.ts)|import \{(?! unlessMissing \})[^}]*\} from '.*files\/disk\.ts/;

function filesWith(...patterns: RegExp[]): string[] {
  return globSync('**/*.ts', { cwd: AGENT })
    .filter((file) => patterns.every((each) => each.test(readFileSync(join(AGENT, file), 'utf8'))))
    .toSorted();
}

test("code that knows a user's folder reaches it only through the helper", () => {
  expect(filesWith(HAS_USER_PATH, TOUCHES_FILES)).toEqual([
    // It looks directly only at blobs, which are in the data directory.
    'data/backups/find-missing.ts',
    'data/backups/folder-helper/file-calls.ts',
    // It reads only /sys and the data directory itself.
    'data/backups/folder-medium.ts',
    // It sets watches only on local file systems, after the helper has reached the folder.
    'data/backups/presence-watch.ts',
    // It takes a folder's path only as a word to hide.
    'peer/self-test/describe-run.ts',
  ]);
});

test('only code for the data directory does without the helper', () => {
  expect(filesWith(/\bDIRECT_CALLS\b/)).toEqual([
    'data/backups/folder-helper/file-calls.ts',
    'data/backups/open-storage.ts',
    'data/backups/restic/workspace.ts',
    'data/backups/sites/office-folder.ts',
    'data/backups/sites/office-folders.ts',
    'data/backups/target-room.ts',
    'data/backups/wal-history/store-files.ts',
  ]);
});
