import type { LabHost } from '../../host.ts';
import { until } from '../../until.ts';
import { backUp, mustRestore, schedule } from '../backups.ts';
import type { Cast, FilesLab } from '../files-lab.ts';
import { moveTo } from './round.ts';

/** Work that has begun. `finish` runs after all faults have ended, and proves that a repeat succeeds. */
export type Underway = {
  readonly target: LabHost;
  readonly finish: () => Promise<string | void>;
};

export type Activity = {
  readonly about: string;
  readonly begin: (files: FilesLab, cast: Cast) => Promise<Underway>;
};

/** Together, these make a transfer last about three seconds. */
const LARGE_BYTES = 8e6;
const KBITS = 20_000;

export const ACTIVITIES = {
  round: {
    about: 'a round',
    async begin(files, { holder }) {
      await addLargeFile(files);
      await untilReceiving(files, holder);
      // Only a move shows what the copy contains.
      return { target: holder, finish: async () => moveTo(files, (await files.ready()).holder) };
    },
  },
  move: {
    about: 'the copying for a move',
    async begin(files, { third }) {
      await addLargeFile(files);
      const move = beginMove(files, third);
      await untilReceiving(files, third);
      return move;
    },
  },
  switch: {
    about: 'the last step of a move',
    async begin(files, { writer, holder }) {
      const move = beginMove(files, holder);
      const isHeld = async (): Promise<boolean> =>
        (await files.volumes(writer)).some(({ state, peer }) => state !== 'ready' || peer.id !== writer.peer);
      await until('the move to stop the app', isHeld, 20);
      await files.lab.hold(files.lab.draw() * 600);
      return move;
    },
  },
  backup: { about: 'a backup', begin: (files, { third }) => beginBackup(files, third) },
  lone: {
    about: 'a backup of a volume without a live copy',
    async begin(files, { third }) {
      await files.kith('volumes:replicate', 'data', '--off');
      await files.kith('ps:wait');
      const { finish } = await beginBackup(files, third);
      return {
        target: third,
        finish: async () => {
          const remark = await finish();
          await files.kith('protection:reset');
          await files.untilProtected();
          return remark;
        },
      };
    },
  },
} as const satisfies Record<string, Activity>;

function beginMove(files: FilesLab, target: LabHost): Underway {
  const first = files
    .kith('volumes:move', 'data', target.name)
    .then(() => 'The move went through', messageOf);
  return {
    target,
    async finish() {
      const remark = await first;
      await until(
        'a repeated move',
        async () => {
          if ((await files.ready()).writer !== target) await moveTo(files, target);
          return true;
        },
        1_000,
      );
      return remark;
    },
  };
}

async function beginBackup(files: FilesLab, target: LabHost): Promise<Underway> {
  const id = await schedule(files, target);
  await addLargeFile(files);
  const first = Promise.allSettled([backUp(files, id)]);
  await untilReceiving(files, target);
  return {
    target,
    async finish() {
      const [result] = await first;
      await files.written();
      const rows = await files.ask<string[]>('ids');
      await mustRestore(files, await until('a repeated backup', () => backUp(files, id), 2_000), rows);
      if (result.status === 'fulfilled') await mustRestore(files, result.value, []);
      await files.sound.kith('backups:unschedule', id);
      return result.status === 'fulfilled' ? 'The backup went through' : messageOf(result.reason);
    },
  };
}

async function addLargeFile(files: FilesLab): Promise<void> {
  for (const { index } of files.lab.hosts) await files.lab.network.limitRate(index, KBITS);
  await files.ask('files', 'large', 1, 1, LARGE_BYTES);
}

async function untilReceiving({ lab }: FilesLab, { index, name }: LabHost): Promise<void> {
  const enough = (await lab.network.receivedBytes(index)) + LARGE_BYTES * (0.25 + lab.draw() / 4);
  await until(`data to reach ${name}`, async () => (await lab.network.receivedBytes(index)) > enough);
}

function messageOf(error: unknown): string {
  return /› +(.*)/.exec(String(error))?.[1] ?? String(error);
}
