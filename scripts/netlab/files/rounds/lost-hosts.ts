import { seconds } from '../../databases/verdict.ts';
import { split } from '../../network.ts';
import { until } from '../../until.ts';
import { isPaused, stopAgentInPause } from '../processes.ts';
import { FAILOVER_MS, moveTo, type FilesRound, type FilesRounds } from './round.ts';

export const LOST_HOST_ROUNDS: FilesRounds = {
  'tied-cut': {
    about: 'The writer of two tied volumes loses power',
    isTied: true,
    mayLose: true,
    async run(files, { writer, holder }) {
      await files.cutPower(writer);
      await files.servedBy(holder);
    },
  },
  'two-promote': {
    about: 'Both hosts lose power. Only the holder returns, and a command promotes its copy',
    hosts: 2,
    mayLose: true,
    async run(files, { writer, holder }) {
      await files.cutPower(writer, holder);
      await files.boot(holder);
      await files.mustStayDown(FAILOVER_MS, 'nobody has promoted the copy');
      await files.kith('volumes:recover', 'data');
      await files.servedBy(holder);
    },
  },
  'cut-all': {
    about: 'All hosts lose power just after a move',
    async run(files, { third }) {
      await moveTo(files, third);
      await files.cutPower(...files.lab.hosts);
    },
  },
  'split-writer': {
    about: 'The writer is cut off, and its own clients keep writing',
    mayLose: true,
    async run(files, { writer, holder }) {
      await files.isolate(writer);
      await files.servedBy(holder);
      await files.lab.hold(3_000);
    },
  },
  'split-holder': {
    about: 'The holder is cut off, and must not take over',
    failsNothing: true,
    async run(files, { writer, holder }) {
      await files.isolate(holder);
      await files.lab.hold(FAILOVER_MS);
      await files.servedBy(writer);
    },
  },
  'split-pair': {
    about: 'Writer and holder reach only the third host',
    async run(files, { writer, holder }) {
      await files.lab.network.lose(split([[writer.index], [holder.index]]));
      await files.lab.hold(FAILOVER_MS);
      await files.servedBy(writer);
    },
  },
  'split-deaf': {
    about: 'The writer can send, but receives nothing',
    mayLose: true,
    async run(files, { writer, holder }) {
      files.struck.add(writer);
      await files.lab.network.lose([{ at: writer.index, from: null, percent: 100 }]);
      await files.servedBy(holder);
    },
  },
  'split-mute': {
    about: 'The writer can receive, but nothing that it sends arrives',
    mayLose: true,
    async run(files, { writer, holder, third }) {
      files.struck.add(writer);
      await files.lab.network.lose(
        [holder, third].map(({ index }) => ({ at: index, from: writer.index, percent: 100 })),
      );
      await files.servedBy(holder);
    },
  },
  'pause-kill': inPause('dies'),
  'pause-hang': inPause('hangs'),
};

function inPause(fate: 'dies' | 'hangs'): FilesRound {
  return {
    about: `The agent ${fate} while it has paused the dyno, which goes on until its lease ends`,
    async run(files, { writer }) {
      const dyno = await stopAgentInPause(writer);
      const since = performance.now();
      if (fate === 'dies') await files.endAgent(writer, 'SIGKILL');
      await until('the dyno to go on', () => !isPaused(dyno), 10);
      const pausedMs = performance.now() - since;
      await files.written([writer]);
      if (fate === 'hangs') {
        // The router still answers, so the copy must not take over.
        await files.lab.hold(FAILOVER_MS);
        await files.mustStayDown(FAILOVER_MS / 2, 'the lease has ended');
        writer.signal('SIGCONT', 'agent');
        await files.servedBy(writer);
      }
      return `The dyno went on after ${seconds(pausedMs)}`;
    },
  };
}
