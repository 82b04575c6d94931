import { join } from 'node:path';
import { finds } from '../check.ts';
import type { LabHost } from '../host.ts';
import { WEB_APP } from '../writers.ts';
import type { Rounds } from './round.ts';

const HOLD_MS = 15_000;

export const MEMBER_ROUNDS: Rounds = {
  removed: {
    about: 'A host is removed while it is off, boots, and then rejoins as a new peer',
    run: async (lab) => {
      const [host, other] = lab.pick(2) as [LabHost, LabHost];
      host.powerOff();
      await lab.hold(5_000);
      await other.kith('peers:remove', host.name, '--confirm', host.name);
      await host.start();
      await lab.hold(HOLD_MS);
      const left = host.dynos(WEB_APP);
      const problems =
        left.length === 0 ? [] : [`${host.name} was removed but still runs ${left.join(', ')}`];
      host.powerOff();
      await host.disk.format();
      await host.start(['--join', await lab.invite(other)]);
      return problems;
    },
  },
  cloned: {
    about: "A host boots from a copy of another running host's disk",
    run: async (lab) => {
      const [host, other] = lab.pick(2) as [LabHost, LabHost];
      const own = join(lab.dir, 'own');
      const clone = join(lab.dir, 'clone');
      host.powerOff();
      other.powerOff();
      await other.disk.snapshot(clone);
      await other.start();
      // If both started at once, the cluster could not tell which one is the copy.
      await lab.hold(HOLD_MS);
      await host.disk.snapshot(own);
      await host.disk.revert(clone);
      await host.start();
      await lab.hold(HOLD_MS);
      const asked = lab.others(host, other)[0] ?? other;
      const isTold = await finds(asked, 'peer_copied');
      host.powerOff();
      await host.disk.revert(own);
      await host.start();
      return isTold ? [] : [`kith doctor on ${asked.name} does not report the cloned disk`];
    },
  },
  'wrong-clock': {
    about: 'A host boots with its clock five years ahead, then reboots with the correct time',
    run: async (lab) => {
      const [host] = lab.pick(1) as [LabHost];
      host.powerOff();
      await host.start([], clock('+5y'));
      await lab.hold(HOLD_MS);
      const asked = lab.others(host)[0] ?? host;
      const isTold = await finds(asked, 'clock_wrong');
      host.powerOff();
      await host.start();
      return isTold ? [] : [`kith doctor on ${asked.name} does not report the wrong clock on ${host.name}`];
    },
  },
};

/** Environment variables that shift a program's wall clock. Requires Debian's `libfaketime` package. */
function clock(offset: string): Readonly<Record<string, string>> {
  return {
    LD_PRELOAD: '/usr/$LIB/faketime/libfaketime.so.1',
    FAKETIME: offset,
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
  };
}
