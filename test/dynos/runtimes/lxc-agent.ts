/* Plays the agent for lease-clock.test.ts. The arguments start a guard of the lease file `new`. */
import { execFileSync, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { uptime } from 'node:os';
import { leaseClock } from '../../../agent/peer/lease-clock.ts';
import { LeaseFiles } from '../../../agent/peer/lease-files.ts';
import type { DynoId } from '../../../src/ids.ts';

const files = new LeaseFiles('.', null);
files.extend('new' as DynoId, Infinity);
// As an older agent writes, before an upgrade or after a rollback.
const end = Math.floor(uptime() * 1_000) + 2_000;
writeFileSync('old', `${end} ${end}\n`);
writeFileSync('new', `${end} ${end}\n`, { flag: 'r+' });

const container = ['--pid', '--kill-child', '--mount-proc', '--time', '--boottime', '9000'];
const { error } = spawnSync('unshare', [...container, ...process.argv.slice(2)], {
  timeout: 30_000,
  killSignal: 'SIGKILL',
});
if (error !== undefined) throw error;
const isEarly = leaseClock().uptimeMs() < end - 1;

execFileSync('umount', ['/proc/uptime']);
const otherClocks = {
  new: files.hasOtherClock('new' as DynoId, true),
  old: files.hasOtherClock('old' as DynoId, true),
  oldOnHost: files.hasOtherClock('old' as DynoId, false),
};
process.stdout.write(JSON.stringify({ isEarly, otherClocks, hasJumped: leaseClock().uptimeMs() > 5e7 }));
