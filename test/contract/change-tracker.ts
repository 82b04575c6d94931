import { execFileSync } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { writeXattrs } from '../../agent/data/lib/volume-files/xattrs.ts';
import { treeOf } from '../data/live-copy-engine/hosts.ts';
import { changeAtRandom, drawing } from '../data/live-copy-engine/random-app.ts';

/** A tracker may call each of these several times. The last reading counts. */
export type Moments<T> = {
  readonly onFreeze: () => void;
  /** Returns whether the freeze held until now. */
  readonly onThaw: () => boolean;
  /** See `StillTree.inPlace`. */
  readonly read: (copy: string, inPlace?: readonly string[]) => T;
};

/** Follows the changes of an empty volume at `folder`, until the test ends. */
export type ChangeTracker = {
  readonly folder: string;
  /** Takes one instant of the volume, and reads it. */
  capture<T>(moments: Moments<T>): Promise<T>;
};

const MOMENTS = [
  'between two instants',
  'just before the freeze',
  'in a freeze that broke',
  'while the copy is read',
] as const;
type Moment = (typeof MOMENTS)[number];

const ROUNDS = Number(process.env['ROUNDS'] ?? 4);
/** Trackers take shortcuts for files that have rested. */
const AGE = 'touch -d 2020-01-01';
const START = `mkdir -p a/b; echo 1 | tee f g a/b/f; ln g a/g; ln -s f link; ln -P link a/link; ${AGE} f g a/b/f`;
/** Owner, user 12, group and mask may only read. See acl(5). */
const READ_ONLY_ACL =
  '0200000001000400ffffffff020004000c00000004000400ffffffff10000400ffffffff20000000ffffffff';

/** Each runs in a folder of its own that `START` has filled. */
const CHANGES = {
  'appends and truncates': 'echo 2 >>f; : >g',
  'deletes and replaces': 'rm -r a; echo 2 >new; mv new f',
  'swaps two files': 'echo 2 >g; mv f x; mv g f; mv x g',
  'swaps a folder and its parent': 'mv a/b b; mv a b/a; echo 2 >b/a/new',
  'changes the kind behind a name': 'rm -r a f link; mkdir f; ln -s .. a; mkfifo link',
  'makes a folder again': 'rm -r a; mkdir -p a/b; echo 2 >a/b/f',
  'uses odd names': `echo 2 >$'\\xff\\n'; ln -s $'\\xfe' ' '; mkdir 1 01 1.0`,
  'changes modes and times': 'chmod 400 f; chmod 555 a/b; touch -d 1960-01-01 g',
  'leaves holes': 'truncate -s 300000 f; echo 2 >>f',
  'touches a symlink that has two names': 'touch -h -d 2001-01-01 link',
};

/** Editors of music tags keep size and mtime. Each runs alone, because a second attempt for one would cover the others. */
const HIDDEN_WRITES = {
  'in place': `echo 2 >f; ${AGE} f`,
  'through a second name': `echo 2 >a/g; ${AGE} a/g`,
  'through a name that is gone': 'ln f x; echo 2 >x; rm x',
  'before a rename': `echo 2 >f; ${AGE} f; mv f x`,
  'after a rename': `mv f a/x; echo 2 >a/x; ${AGE} a/x`,
  'in a folder that has moved': `mv a x; echo 2 >x/b/f; ${AGE} x/b/f`,
};

/** Live copies and backups both promise the volume exactly as it was during one freeze. */
export function describeChangeTracker(name: string, start: () => Promise<ChangeTracker>) {
  describe(name, () => {
    test.for(MOMENTS)('shows one instant if files change %s', async (moment) => {
      const tracker = await start();
      const changes = Object.entries(CHANGES);
      sh(tracker, changes.map(([folder]) => `(mkdir '${folder}'; cd '${folder}'; ${START})`).join('\n'));
      await expectInstant(tracker, moment, () =>
        sh(tracker, changes.map(([folder, script]) => `(cd '${folder}'; ${script})`).join('\n')),
      );
    });

    test.for(Object.entries(HIDDEN_WRITES))('is not deceived by a hidden write %s', async ([, script]) => {
      const tracker = await start();
      sh(tracker, `for n in 1 2; do (mkdir $n; cd $n; ${START}); done`);
      // The kernel's clock must tick, or not even the ctime changes.
      const write = (folder: number) => () => sh(tracker, `sleep 0.02; cd ${folder}; ${script}`);
      await expectInstant(tracker, 'while the copy is read', write(1));
      await expectInstant(tracker, 'just before the freeze', write(2));
    });

    test('keeps the attributes of a file whose ACL forbids writing', async () => {
      const tracker = await start();
      await expectInstant(tracker, 'just before the freeze', () => {
        const fd = openSync(join(tracker.folder, 'f'), 'w');
        writeXattrs(fd, [
          ['user.tag', btoa('red')],
          ['system.posix_acl_access', Buffer.from(READ_ONLY_ACL, 'hex').toString('base64')],
        ]);
        closeSync(fd);
      });
    });

    test('follows random changes', async () => {
      const tracker = await start();
      const draw = drawing('contract');
      for (let round = 0; round < ROUNDS; round += 1)
        await expectInstant(tracker, MOMENTS[round % MOMENTS.length]!, () =>
          changeAtRandom(tracker.folder, draw, 40),
        );
    });
  });
}

async function expectInstant(tracker: ChangeTracker, moment: Moment, change: () => void) {
  let isDue = true;
  const changeIf = (now: Moment) => {
    if (now !== moment || !isDue) return false;
    isDue = false;
    change();
    return true;
  };
  if (moment === 'between two instants')
    await tracker.capture({ onFreeze() {}, onThaw: () => true, read() {} });
  changeIf('between two instants');
  // A volume without changes needs no freeze.
  sh(tracker, 'touch .');
  let frozen = {};
  const copied = await tracker.capture({
    onFreeze() {
      changeIf('just before the freeze');
      frozen = contentsOf(tracker.folder);
    },
    onThaw: () => !changeIf('in a freeze that broke'),
    read(copy, inPlace) {
      changeIf('while the copy is read');
      return contentsOf(copy, inPlace);
    },
  });
  expect(isDue).toBe(false);
  expect(copied).toEqual(frozen);
}

/** Only the names of a regular file must share an inode in the copy. */
function contentsOf(folder: string, inPlace?: readonly string[]) {
  return treeOf(folder, (stat) => stat.isFile(), inPlace);
}

function sh({ folder }: ChangeTracker, script: string) {
  execFileSync('bash', ['-ec', script], { cwd: folder });
}
