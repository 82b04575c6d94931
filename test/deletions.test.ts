import { existsSync, globSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const root = join(import.meta.dirname, '..');
const read = (file: string): string => readFileSync(join(root, file), 'utf8');
const files = (patterns: string[]): string[] => globSync(patterns, { cwd: root });
const page = read('docs/internals/deletions.md');

function filesWith(code: RegExp, patterns: string[], allowed: string[]): string[] {
  const known = new Set(files(allowed));
  return files(patterns).filter(
    (file) => !known.has(file) && statSync(join(root, file)).isFile() && code.test(read(file)),
  );
}

test('each deletion names code and a test that exist', () => {
  const rows = page
    .split('\n')
    .filter((line) => line.startsWith('| '))
    .slice(1);
  const wrong = rows.filter((row) => {
    const tests = [...row.matchAll(/`(test\/\S+)` ([^`]+)/g)].flatMap(([, file = '', names = '']) =>
      [...names.matchAll(/"(.+?)"/g)].map(([, name = '']) => ({ file, name })),
    );
    const exists = row.matchAll(/`(\w+\/\S+)`/g).every(([, path = '']) => existsSync(join(root, path)));
    return tests.length === 0 || !exists || tests.some(({ file, name }) => !read(file).includes(name));
  });
  expect(wrong).toEqual([]);
});

test('docs/internals/deletions.md lists each file that deletes data', () => {
  const found = filesWith(
    /\b(?:rm|unlink|removeTree|deleteCopy)(?:Sync)?\(|\brm -|bin\.add\(|(?:blobs|files)\.(?:remove|destroy)\(|'DELETE', storedPath|query\(`DROP DATABASE|dropDatabase\(|'FLUSH(?:DB|ALL)'/,
    [
      'agent/data/{addons,backups,databases,live-copies,live-copy-engine,replicas,volumes}/**',
      'agent/{boot/joining,deploys/git,hosts/blobs,monitoring/logs}/**',
      'services/**',
    ],
    // These delete only their own drafts, markers and indexes, or act for restic.
    [
      'agent/data/backups/{wal-history/store-keeper,restic/{backup-paths,make-snapshot,rest-server,restic}}.ts',
      'agent/{hosts/blobs/blob-store,monitoring/logs/{spool,files/app-files}}.ts',
      'agent/data/backups/{copies/{read,unpack}-copy,restic/{continue-restore,restore-snapshot,workspace},temporary-blob}.ts',
      'agent/{deploys/git/{commit-reader,remote-repositories},data/volumes/{still-tar,swap-record,volume-copying}}.ts',
      'agent/data/databases/{server-dyno.sh,postgres/foreign/*}',
      'agent/data/live-copy-engine/{mirror-engine,seed-files,files/{index-database,source-files,spool}}.ts',
      'agent/data/live-copy-engine/verification/{former-index,keep-unclear}.ts',
      'services/catalogue/qbittorrent.yaml',
      'services/{backups/{postgresql,redis,rollback},export/{mysql,postgresql},mysql/{settings,start}}',
      'agent/data/backups/sql-copies/opened-copy.ts',
      'services/postgresql/{architecture,prepare-upgrade,start,replication/{lead,standby}}',
    ],
  );
  expect(found.filter((file) => !page.includes(`\`${file}\``))).toEqual([]);
});

/** The files that may rename without outside/replace.ts, by reason. */
const RAW_RENAMES = {
  'arranges a work folder or a download, which is made again after a crash': [
    'agent/data/backups/{cluster/deleted-files,copies/unpack-copy,restic/{continue-restore,restore-snapshot}}.ts',
    'agent/deploys/builds/{app-tree,layout/place-app}.ts',
    'agent/data/volume-snapshots/{file-copier,new-files,private-tree}.ts',
    'cli/lib/hosts/upgrade/kith-package.ts',
  ],
  'fills a cache with a checksum, where a sync would delay builds and starts': [
    'agent/{deploys/builds/buildpacks/layer,dynos/runtimes/process/slug}-store.ts',
  ],
  'sets a broken cache aside': ['agent/deploys/builds/run-build.ts'],
  'moves an index that can be rebuilt': [
    'agent/data/live-copy-engine/{holder,files/source-files,verification/former-index}.ts',
  ],
  'moves many entries, which share one sync': [
    'agent/data/backups/host-folders/add-files.ts',
    'agent/data/live-copy-engine/{files/apply-batch,verification/keep-unclear}.ts',
    'agent/{dynos/runtimes/docker/images/image-volumes,data/volumes/swap-entries}.ts',
    'agent/data/volumes/unkept/fill-volume.ts',
  ],
  'must note the move even if the sync after it fails': ['agent/lib/files/disk.ts'],
  'must rename in the same turn as its checks, and syncs afterwards': [
    'agent/data/backups/browsing/{move-entry,write-file}.ts',
  ],
  'moves a socket, which is never synced': ['agent/network/router/control/control-server.ts'],
};

test('files and folders are replaced through outside/replace.ts', () => {
  const found = filesWith(
    /\brenameSync\b|\brename\(|\brename\b[\w\s,]*\} from 'node:fs/,
    ['{agent,cli,outside}/**/*.ts'],
    ['outside/replace.ts'],
  );
  expect(found.toSorted()).toEqual(files(Object.values(RAW_RENAMES).flat()).toSorted());
});
