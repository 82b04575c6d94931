import { globSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { killHost } from '../lib/host-processes.ts';
import { LabCgroups } from './cgroups.ts';
import { LabDisk } from './disk.ts';
import { LargeDisks } from './library/disks.ts';
import { LabNas } from './nas.ts';

/** Removes the processes, cgroups, disks and folder of a lab whose program has ended without doing so. */
const [, , lab = ''] = process.argv;
if (!/\/kith-netlab-\w+$/.test(lab)) throw new Error(`Expected a lab's folder, got "${lab}"`);
const folders = globSync('{host,docker}+([0-9])', { cwd: lab }).map((name) => join(lab, name));
const disks = folders.map((folder) => new LabDisk(folder));
for (const disk of disks) disk.thaw();
await new LabNas(lab)[Symbol.asyncDispose]();
for (const folder of folders) killHost(folder);
for (const folder of folders) await new LabCgroups(folder)[Symbol.asyncDispose]();
for (const disk of disks) await disk[Symbol.asyncDispose]();
await new LargeDisks(lab)[Symbol.asyncDispose]();
rmSync(lab, { recursive: true, force: true, maxRetries: 10, retryDelay: 100 });
