import { allAlive } from '../../check.ts';
import { signalIfRunning, type LabHost } from '../../host.ts';
import type { Cast, FilesLab } from '../files-lab.ts';
import { pidsOf, type Victim } from '../processes.ts';
import { ACTIVITIES, type Activity } from './activities.ts';
import type { FilesRound, FilesRounds } from './round.ts';

type Fault = Pick<FilesRound, 'about' | 'mayLose'> & {
  /** `target` receives the files. */
  readonly strike: (files: FilesLab, cast: Cast & { readonly target: LabHost }) => Promise<void>;
};

/** Long enough for another round, and for links to time out. */
const FAULT_MS = 8_000;

const FAULTS = {
  'cut-writer': {
    about: 'The writer loses power',
    mayLose: true,
    async strike(files, { writer }) {
      await files.cutPower(writer);
      await files.written();
    },
  },
  'reset-writer': {
    about: 'The writer loses power briefly',
    mayLose: true,
    strike: (files, { writer }) => files.cutPower(writer),
  },
  'cut-target': { about: 'The target loses power', strike: (files, { target }) => files.cutPower(target) },
  split: {
    about: 'The target is cut off',
    strike: (files, { target }) => last(files, files.isolate(target)),
  },
  'full-writer': {
    about: "The writer's disk fills up",
    strike: (files, { writer }) => last(files, files.fillDisk(writer)),
  },
  'full-target': {
    about: "The target's disk fills up",
    strike: (files, { target }) => last(files, files.fillDisk(target)),
  },
  'kill-writer': {
    about: "The writer's agent is killed",
    strike: (files, { writer }) => files.endAgent(writer, 'SIGKILL'),
  },
  'kill-holder': {
    about: "The holder's agent is killed",
    strike: (files, { holder }) => files.endAgent(holder, 'SIGKILL'),
  },
  'kill-target': {
    about: "The target's agent is killed",
    strike: (files, { target }) => files.endAgent(target, 'SIGKILL'),
  },
  'kill-dyno': kill('dyno'),
  'kill-helpers': kill('keeper', 'router'),
  'kill-restic': kill('restic'),
} as const satisfies Record<string, Fault>;

const COMMON = [
  'cut-writer',
  'cut-target',
  'split',
  'full-writer',
  'full-target',
  'kill-writer',
  'kill-target',
  'kill-dyno',
  'kill-helpers',
] as const;

/** Rounds named ACTIVITY-FAULT. */
export const INTERRUPTED_ROUNDS: FilesRounds = {
  ...during('round', COMMON),
  ...during('move', COMMON),
  ...during('switch', ['reset-writer', 'cut-target', 'kill-writer', 'kill-target']),
  ...during('backup', [...COMMON, 'kill-holder', 'kill-restic']),
  ...during('lone', ['reset-writer', 'full-writer', 'kill-writer']),
};

function during(name: keyof typeof ACTIVITIES, faults: readonly (keyof typeof FAULTS)[]): FilesRounds {
  return Object.fromEntries(
    faults.map((fault) => [`${name}-${fault}`, interrupt(ACTIVITIES[name], FAULTS[fault])]),
  );
}

function interrupt(activity: Activity, { about, mayLose = false, strike }: Fault): FilesRound {
  return {
    about: `${about} during ${activity.about}`,
    mayLose,
    async run(files, cast) {
      const { target, finish } = await activity.begin(files, cast);
      await strike(files, { ...cast, target });
      await files.heal();
      await allAlive(files.lab.hosts);
      return finish();
    },
  };
}

async function last(files: FilesLab, fault: Promise<void>): Promise<void> {
  await fault;
  await files.lab.hold(FAULT_MS);
}

function kill(...victims: readonly Victim[]): Fault {
  const victim = victims.join(' and ');
  return {
    about: `Each ${victim} process is killed`,
    async strike(files) {
      const pids = files.lab.hosts.flatMap((host) => victims.flatMap((each) => pidsOf(host, each)));
      if (pids.length === 0) throw new Error(`Found no ${victim} to kill`);
      files.note(`Each ${victim} gets SIGKILL`);
      for (const pid of pids) signalIfRunning(pid, 'SIGKILL');
    },
  };
}
