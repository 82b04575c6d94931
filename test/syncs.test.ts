import { globSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';

/* Reads the sources, for the syncs that no quick test can run: those that need root, a server or a whole agent. */
const root = join(import.meta.dirname, '..');
const read = (file: string) => readFileSync(join(root, file), 'utf8');
const files = (...patterns: string[]) =>
  globSync(patterns, { cwd: root })
    .filter((file) => statSync(join(root, file)).isFile())
    .toSorted();
const SOURCES = files('{agent,cli,outside}/**/*.ts');

/** The matches in each file that has any, in order. */
function matchesIn(some: readonly string[], pattern: RegExp) {
  const found = some.map(
    (file) =>
      [
        file,
        read(file)
          .replaceAll(/^\s*(# |-- |\/\/|\/?\* ).*/gm, '')
          .match(pattern)
          ?.map((text) => text.trim().replaceAll('"', ''))
          .join('; '),
      ] as const,
  );
  return Object.fromEntries(found.filter(([, text]) => text !== undefined));
}

test('a file that syncs has a test of its order, or keeps the calls listed here', () => {
  const tested = files('test/*/**/*syncs.test.ts').flatMap((file) =>
    [...read(file).matchAll(/from '(\..*)'/g)].map(([, path = '']) => join(dirname(file), path)),
  );
  // The layout of a build has a function of the same name, for its work folder.
  const others = SOURCES.filter(
    (file) => !tested.includes(file) && !file.startsWith('agent/deploys/builds/layout/'),
  );
  const calls =
    /((await|return|void) )?(\b(replaceFile(Sync)?|replaceFolder|\w+Durably|sync(Folder(Sync)?|FileSystem|Tree)|f(data)?syncSync|updateChoice|store\.(append|putRecord))|\w+\.(data)?sync|[\w.#]*orkspace\.note|[\w.]*draft\.commit)(?=\()|flush: true/g;
  expect(matchesIn(others, calls)).toEqual({
    'agent/lib/files/state-file.ts': 'replaceFileSync; await replaceFile',
    'agent/data/backups/cluster/snapshot-cluster.ts': 'await this.#parts.resticWorkspace.note',
    'agent/lib/files/disk-copies.ts': 'await moveDurably',
    'agent/data/volumes/unkept/fill-volume.ts': 'await moveDurably',
    'agent/data/volumes/volume-sizes.ts': 'await replaceFile',
    'agent/data/databases/images/replaced-data.ts': 'await replaceFile; await moveDurably',
    'cli/lib/data/databases/psql-files.ts': 'replaceFile',
    'cli/lib/deploys/compose/describe-project.ts': 'await replaceFile',
    'cli/lib/deploys/setups/write-app-json.ts': 'await replaceFile',
    'cli/lib/heroku/preload-env.ts': 'replaceFileSync; replaceFileSync',
    'agent/data/backups/host-folders/add-files.ts':
      'folder.sync; folder.sync; folder.sync; folder.sync; await file.sync; folder.sync; folder.sync',
    'agent/data/backups/host-folders/folder-backups.ts': 'await resticWorkspace.note',
    'agent/data/backups/restic/continue-restore.ts':
      'await replaceFile; await replaceFile; await syncFileSystem; await replaceFile',
    'agent/data/backups/restic/restic.ts': 'workspace.note; await workspace.note',
    'agent/network/router/stops/order-files.ts': 'return replaceFile; await syncFolder',
    'agent/hosts/blobs/blob-download.ts': 'await blob.draft.commit',
    'agent/boot/context.ts': 'store.putRecord',
    'agent/boot/joining/finish-join.ts': 'await store.append',
    'agent/boot/joining/fresh-start.ts': 'replaceFileSync; await syncFolder; await syncFolder',
    'agent/boot/keep-leases.ts': 'await store.putRecord',
    'agent/boot/mend-layout.ts': 'await makeFolderDurably; await replaceFile',
    'agent/lib/files/set-aside.ts':
      'await makeFolderDurably; await moveDurably; await replaceFile; await syncFolder; await replaceFile; syncFolder',
    'agent/boot/start-loop.ts': 'await store.append',
    'agent/deploys/builds/buildpacks/buildpack-store.ts': 'await replaceFolder',
    'agent/deploys/builds/buildpacks/layer-store.ts': 'await replaceFile',
    'agent/deploys/builds/images/with-cache-mounts.ts': 'await replaceFile; replaceFile',
    'agent/monitoring/events/outage-recorder.ts': 'replaceFile; await overwriteDurably',
    'agent/deploys/lib/image-layers.ts': 'await replaceFile',
    'agent/lib/files/folder-sum.ts': 'await replaceFile',
    'agent/monitoring/age/watch-system.ts': 'await replaceFile',
    'agent/monitoring/endings/ending-files.ts': 'await makeFolderDurably; await replaceFile',
    'agent/monitoring/logs/files/cuts.ts': 'await replaceFile',
    'agent/monitoring/metrics/packed-json.ts': 'await replaceFile',
    'agent/data/live-copy-engine/seed-files.ts': 'await syncFileSystem; await moveDurably',
    'agent/network/network-helper/addresses/journal.ts': 'replaceFileSync',
    'agent/network/pages/page-cache.ts': 'replaceFileSync',
    'agent/peer/output-positions.ts': 'await replaceFile',
    'agent/peer/self-test/borrowed-image.ts': 'await replaceFile',
    'agent/network/router/agent-side/certificate.ts': 'await replaceFile',
    'agent/dynos/runtimes/docker/launch-files.ts': 'await replaceFile',
    'agent/dynos/runtimes/docker/networks/follow-resolver.ts': 'await replaceFile',
    'agent/dynos/runtimes/docker/networks/network.ts': 'replaceFile',
    'agent/sites/files/file-cache.ts': 'return replaceFile',
    'agent/sites/files/pack.ts': 'await replaceFile',
    'agent/sites/link/notebook.ts': 'await replaceFile',
    'agent/deploys/stack/stack-builder.ts': 'replaceFileSync',
    'agent/hosts/upgrades/follow-upgrades.ts': 'updateChoice',
    'agent/hosts/upgrades/supervisor.ts': 'updateChoice; updateChoice',
    'agent/hosts/upgrades/trial.ts': 'updateChoice; updateChoice; updateChoice',
    'agent/data/lib/folder-ages.ts': 'await replaceFile',
    'cli/lib/hosts/service/program-files.ts': 'await replaceFolder',
    'cli/lib/hosts/service/service-data.ts': 'await moveDurably; await syncFileSystem',
  });
});

test('only files that may be lost in a power cut skip their syncs', () => {
  expect(Object.keys(matchesIn(SOURCES, /isExpendable:/g))).toEqual([
    'agent/deploys/builds/buildpacks/layer-store.ts',
    'agent/dynos/runtimes/docker/launch-files.ts',
    'agent/lib/files/folder-sum.ts',
    'agent/monitoring/endings/ending-files.ts',
    'agent/monitoring/log-drains/drain-cursors.ts',
    'agent/monitoring/logs/files/cuts.ts',
    'agent/monitoring/logs/files/upkeep.ts',
    'agent/network/network-helper/addresses/journal.ts',
    'agent/peer/output-positions.ts',
  ]);
});

test('scripts sync what they move or mark', () => {
  const scripts = files('services/{backups,export,postgresql,redis}/**', 'agent/data/databases/**/*.sh');
  expect(
    matchesIn(
      scripts,
      /(?<![-\w])(sync|mv|mark|unmark|appendfsync) [^\n&|;']*(&$)?|(fsync|synchronous_commit|full_page_writes) ?= ?\w+/gm,
    ),
  ).toEqual({
    'agent/data/databases/postgres/foreign/rebuild-indexes.sh': 'mv $progress $mark',
    'agent/data/databases/redis/replica/keep-data.sh':
      'sync {} +; mv -T redis-keeping redis-kept-$(date -u +%Y%m%dT%H%M%S); sync .',
    'services/backups/postgresql': 'sync ${mark%/*}; fsync=off',
    'services/backups/rollback': 'fsync = off',
    'services/export/mysql': 'sync --file-system $data.new; mv $data.new $data; sync $data/..',
    'services/export/postgresql':
      'fsync=off; sync --file-system $data.new; mv $data.new $data; sync $data/..',
    'services/export/redis': 'sync $data.new/appendonly.aof; mv $data.new $data; sync $data/..',
    'services/export/volumes': 'sync /state/; sync --file-system $folder; sync /state/',
    'services/postgresql/collations': 'synchronous_commit=local; sync $data/kith-collations',
    'services/postgresql/extensions': 'mv $hooks/before-create.sql $hooks/before--$version.sql',
    'services/postgresql/pages': 'sync $data',
    'services/postgresql/prepare-upgrade':
      'sync --file-system upgrade; mv upgrade/major.new upgrade/major; sync upgrade',
    'services/postgresql/replication/compare':
      'sync $data/kith-starts $data; sync $file.new; mv $file.new $file',
    'services/postgresql/replication/control': 'mv order.new order',
    'services/postgresql/replication/data':
      'sync $volume; sync $volume; mark behind; unmark damaged; mv $data.copy $data; sync $volume; sync $data',
    'services/postgresql/replication/jobs': 'sync --data {} + 2>$run/pace; synchronous_commit=local',
    'services/postgresql/replication/lead': 'sync $data; sync $data/kith-lineage $data',
    'services/postgresql/replication/losses': 'sync .',
    'services/postgresql/replication/orders':
      'mv $run/state.new $run/state; sync $data/postgresql.auto.conf.new; mv $data/postgresql.auto.conf.new $data/postgresql.auto.conf',
    'services/postgresql/replication/overrides': 'sync $file.new; mv $file.new $file',
    'services/postgresql/replication/rebuild':
      'mark damaged; unmark damaged; sync --file-system $data; mark behind; unmark damaged; sync --file-system $data.copy; mv --no-target-directory $data $data.old; mv --no-target-directory $data $kept; sync $volume',
    'services/postgresql/replication/standby': 'sync $data; unmark behind',
    'services/postgresql/settings': 'mv $run/live.new $run/live',
    'services/postgresql/start': 'sync --file-system $data.new; mv $data.new $data; sync $volume',
    'services/postgresql/upgrade':
      'mv $upgraded $data; sync $volume; sync --file-system $upgraded; mv --no-target-directory $data $old_data; sync $volume',
    'services/postgresql/watch':
      'sync kith-pages-bad .; sync $data/kith-pages-bad $data; mv $run/watch-begun $run/watch-done; mv $run/watch-wanted $run/watch-begun',
    'services/redis/repair':
      'sync $new/* $new; mv -T $new $volume/redis-kept-$(date -u +%Y%m%dT%H%M%S); sync $volume; sync $data/cut-off $data; sync $1; sync $data/temp-repaired; mv $data/temp-repaired $1; sync $aof; mv $aof $volume/redis-keeping; sync $data; sync $data/damaged.acl $data/users.acl.new; mv $data/users.acl.new $data/users.acl',
    'services/redis/start':
      'sync $data; sync $data/users.acl.new; mv $data/users.acl.new $data/users.acl; appendfsync always; appendfsync everysec; sync $data; appendfsync everysec',
  });
});

test('the joins that need a second host await their writes', () => {
  const joins = files('agent/boot/{store-and-mesh,joining/refill-store}.ts');
  expect(
    matchesIn(joins, /(await )?(store\.(append|putRecord)|applyGrant|notePartial|noteRefilled)(?=\()/g),
  ).toEqual({
    'agent/boot/joining/refill-store.ts':
      'await store.append; await notePartial; await store.append; await noteRefilled',
    'agent/boot/store-and-mesh.ts':
      'await store.putRecord; await applyGrant; await store.append; await store.putRecord; await applyGrant; await store.putRecord; await noteRefilled; await store.append',
  });
});

test('the agent blocks on the replacement of a file only at a start, at a stop or for a rare change', () => {
  expect(Object.keys(matchesIn(files('agent/**/*.ts'), /\breplaceFileSync\(/g))).toEqual([
    'agent/boot/data-dir.ts',
    'agent/boot/found.ts',
    'agent/boot/joining/fresh-start.ts',
    'agent/boot/joining/join.ts',
    'agent/deploys/stack/stack-builder.ts',
    'agent/hosts/keys/data-keys.ts',
    'agent/hosts/lib/spare-file.ts',
    'agent/hosts/upgrades/choice.ts',
    'agent/lib/files/state-file.ts',
    'agent/network/network-helper/addresses/journal.ts',
    'agent/network/pages/page-cache.ts',
  ]);
});
