import { join } from 'node:path';
import { finds } from '../check.ts';
import type { LabHost } from '../host.ts';
import { until } from '../until.ts';
import { WEB_APP } from '../writers.ts';
import { cutOff } from './links.ts';
import type { Rounds } from './round.ts';

const HOLD_MS = 15_000;

export const DISK_ROUNDS: Rounds = {
  'disk-full': {
    about: "One host's disk fills up",
    run: async (lab) => {
      const [host, other] = lab.pick(2) as [LabHost, LabHost];
      await host.disk.fill();
      await lab.hold(HOLD_MS);
      const problems = await told(host, other, /full/i);
      await host.disk.free();
      return problems;
    },
  },
  'disk-read-only': {
    about: "One host's disk becomes read-only and is later repaired",
    run: async (lab) => {
      const [host, other] = lab.pick(2) as [LabHost, LabHost];
      await host.disk.turnReadOnly();
      await lab.hold(HOLD_MS);
      const problems = await told(host, other, /read-only/i);
      host.powerOff();
      await host.disk.loseCache();
      await host.start();
      return problems;
    },
  },
  'old-backup': {
    about: 'A host is restored from a backup that lacks its latest writes',
    run: async (lab) => {
      const [host, other] = lab.pick(2) as [LabHost, LabHost];
      const copy = join(lab.dir, 'backup');
      host.powerOff();
      await host.disk.snapshot(copy);
      await lab.network.lose(cutOff(lab, host));
      await host.start();
      await host.kith('config:set', `BACKUP=${Date.now()}`, '-a', WEB_APP);
      await lab.network.lose([]);
      await lab.hold(HOLD_MS);
      host.powerOff();
      await host.disk.revert(copy);
      await host.start();
      host.isRestored = true;
      await until('kith doctor to report the old backup', () => finds(other, 'peer_restored'));
      return [];
    },
  },
};

/** Checks that `kith doctor` on `asked` names `host` and its problem. */
async function told(host: LabHost, asked: LabHost, trouble: RegExp): Promise<readonly string[]> {
  const { problems } = await asked.api<{ problems: readonly { message: string }[] }>('GET', '/kith/doctor');
  const isTold = problems.some(({ message }) => message.includes(host.name) && trouble.test(message));
  return isTold
    ? []
    : [`kith doctor on ${asked.name} reports no disk problem matching ${trouble} for ${host.name}`];
}
