import type { LabHost } from '../host.ts';
import type { Lab } from '../lab.ts';
import type { HostPart } from '../process-parts.ts';
import { until } from '../until.ts';
import { WEB_APP } from '../writers.ts';
import type { Round, Rounds } from './round.ts';

const HOLD_MS = 10_000;

export const PROCESS_ROUNDS: Rounds = {
  'kill-agent': {
    about: 'An agent is killed and restarted while its router and dynos keep running',
    run: async (lab) => {
      const [host] = lab.pick(1) as [LabHost];
      await host.endAgent('SIGKILL');
      await lab.hold(HOLD_MS);
      await host.start();
      return [];
    },
  },
  'kill-router': {
    about: 'A router is killed',
    run: (lab) => signalOne(lab, 'SIGKILL', 'router'),
  },
  'kill-keeper': {
    about: "A keeper (the parent process of a host's dynos) is killed",
    run: (lab) => signalOne(lab, 'SIGKILL', 'keeper'),
  },
  'kill-dynos': {
    about: "One host's dynos are killed",
    run: async (lab) => {
      // A deploy would replace the dynos even if Kith did not restart them.
      await lab.writers.pauseDeploys();
      const hosts = lab.pick(lab.hosts.length);
      const host = await until('a dyno', () => hosts.find((each) => each.dynos(WEB_APP).length > 0));
      host.signalDynos('SIGKILL', WEB_APP);
      await lab.hold(HOLD_MS);
      return [];
    },
  },
  freeze: frozen('A host freezes for 15 seconds, like a suspended VM', null),
  'freeze-agent': frozen('An agent freezes for 15 seconds', 'agent'),
  'freeze-router': frozen('A router freezes for 15 seconds', 'router'),
  'freeze-keeper': frozen('A keeper freezes for 15 seconds', 'keeper'),
  'power-cut': {
    about: 'One host loses power and reboots',
    run: async (lab) => {
      const [host] = lab.pick(1) as [LabHost];
      host.powerOff();
      await host.disk.loseCache();
      await lab.hold(HOLD_MS);
      await host.start();
      return [];
    },
  },
  'power-cut-all': {
    about: 'All hosts lose power at once and boot in random order, without waiting for each other',
    run: async (lab) => {
      for (const host of lab.hosts) host.powerOff();
      await Promise.all(lab.hosts.map(({ disk }) => disk.loseCache()));
      const started: Promise<void>[] = [];
      for (const host of lab.pick(lab.hosts.length)) {
        started.push(host.start());
        await lab.hold(lab.draw() * 3_000);
      }
      await Promise.all(started);
      return [];
    },
  },
  rolling: {
    about: 'The agents restart one at a time, as in an upgrade',
    failsNothing: true,
    run: async (lab) => {
      for (const host of lab.hosts) {
        await host.endAgent('SIGHUP');
        await host.start();
        await lab.hold(3_000);
      }
      return [];
    },
  },
};

async function signalOne(
  lab: Lab,
  signal: NodeJS.Signals,
  part: 'router' | 'keeper',
): Promise<readonly string[]> {
  const [host] = lab.pick(1) as [LabHost];
  host.signal(signal, part);
  await lab.hold(HOLD_MS);
  return [];
}

function frozen(about: string, part: HostPart | null): Round {
  return {
    about,
    run: async (lab) => {
      const [host] = lab.pick(1) as [LabHost];
      host.signal('SIGSTOP', part);
      await lab.hold(15_000);
      host.signal('SIGCONT', part);
      return [];
    },
  };
}
