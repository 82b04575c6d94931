import { readFileSync } from 'node:fs';
import { run } from '../../../lib/kith.ts';
import type { FilesLab } from '../../../netlab/files/files-lab.ts';
import { foldersOf } from '../../../netlab/files/folders.ts';
import { pidsOf } from '../../../netlab/files/processes.ts';
import type { LabHost } from '../../../netlab/host.ts';

/** A `mirror round` line of the agent's log. Times are wall ms. */
export type LoggedRound = {
  readonly endedAt: number;
  readonly tookMs: number;
  readonly pauseMs: number;
  readonly sentBytes: number;
};

/** A time in which the app stood still, by its own clock. */
export type Pause = { readonly at: number; readonly ms: number };

export function roundsOf({ dir }: LabHost): readonly LoggedRound[] {
  return readFileSync(`${dir}.log`, 'utf8')
    .split('\n')
    .filter((line) => line.endsWith('"mirror round"}'))
    .map((line) => JSON.parse(line) as LoggedRound & { readonly time: number | string })
    .map((round) => ({ ...round, endedAt: new Date(round.time).getTime() }));
}

export function agentOf(host: LabHost): number {
  return pidsOf(host, 'agent')[0] ?? 0;
}

/** A number from one of a process's files in /proc. */
export function counterOf(pid: number | undefined, file: 'io' | 'status', name: string): number {
  return Number(
    new RegExp(`^${name}:\\s*(\\d+)`, 'm').exec(readFileSync(`/proc/${pid}/${file}`, 'utf8'))?.[1],
  );
}

export async function volumeFolder(files: FilesLab): Promise<string> {
  const [volume] = await files.volumes();
  const writer = files.lab.hosts.find(({ peer }) => peer === volume?.peer.id);
  const [folder] = volume && writer ? foldersOf(writer, volume.id) : [];
  if (folder === undefined) throw new Error("Found no folder on the volume's host");
  return folder;
}

export async function diskBytes(folder: string, ...without: readonly string[]): Promise<number> {
  // `du` fails if a file vanishes, but still counts the others.
  const { stdout } = await run('du', ['-sB1', ...without.map((path) => `--exclude=${path}`), folder]);
  return Number.parseInt(stdout, 10);
}
