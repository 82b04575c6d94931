import { releaseOfData } from '../../src/ledger/outcomes/resumed.ts';
import { PlatformError } from '../../src/errors.ts';
import type { DynoId, PeerId } from '../../src/ids.ts';
import type { OneOff, PeerStatus } from '../../src/interfaces/local-peer.ts';
import { restoreJobs } from '../../src/dynos/jobs/jobs-state.ts';
import type { JobRun } from '../../src/dynos/jobs/run-types.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import { containerRulesOf } from '../../src/ledger/containers/container-of.ts';
import type { Job } from '../../src/ledger/jobs/job-types.ts';
import { jobsIn } from '../../src/ledger/jobs/jobs-of.ts';
import type { Release } from '../../src/ledger/releases/release-types.ts';
import type { View } from '../../src/ledger/view.ts';
import { jobsWorldOf } from '../../src/peer/jobs-world.ts';
import { slugForCommand } from '../../src/ledger/releases/type-images.ts';
import { AgentJobs } from '../dynos/jobs/agent-jobs.ts';
import { JobStore } from '../dynos/jobs/job-store.ts';
import { Scheduler, type SchedulerParts } from '../dynos/jobs/scheduler.ts';
import { peersWithRoom } from '../dynos/one-offs/choose-peer.ts';
import { mustBeFree } from '../dynos/one-offs/one-off-volumes.ts';
import type { OneOffs } from '../dynos/one-offs/one-offs.ts';
import { now } from '../peer/clock.ts';
import type { AgentContext } from './context.ts';
import type { HostServices } from './host-services.ts';
import { variantsOf } from '../../src/ledger/releases/variants.ts';
import { nearApp } from '../../src/hosts/nearness/near-app.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import type { PeerState } from '../../src/peer/state.ts';
import type { DynoTails } from '../peer/dyno-tails.ts';
import { isIsolated } from '../../src/ledger/apps/isolation.ts';

/** Connects the scheduler to the peer's state and to its one-off dynos. */
export async function openJobs(
  agent: AgentContext & HostServices,
  oneOffs: OneOffs,
  tails: DynoTails,
): Promise<AgentJobs> {
  const { loop, view } = agent;
  const records = new JobStore(agent.store);
  const parts: SchedulerParts = {
    ...agent,
    records,
    world: () =>
      jobsWorldOf(loop.state, now(), (job, among) => runnersAmong(loop.state, oneOffs, job, among)),
    async start(job, run) {
      tails.begin(run.id as DynoId);
      try {
        await startRun(view(), oneOffs, job, run);
      } catch (error) {
        tails.forget(run.id as DynoId);
        throw error;
      }
    },
    stop: (run) => oneOffs.stop(run.id as DynoId),
    onChange: () => loop.changes.announce(),
    log: agent.log.child({ component: 'jobs' }),
  };
  const scheduler = new Scheduler(parts, restoreJobs(await records.load(jobsIn(view()).map(({ id }) => id))));
  oneOffs.watch({
    onUp: ({ dyno, name }) => scheduler.dispatch({ tag: 'started', run: dyno, dyno: name }),
    onExit(fact, status, reason, end) {
      for (const [job, { runs }] of scheduler.state.jobs)
        if (runs.some(({ id }) => id === fact.dyno)) tails.onRunEnd(job, fact, end);
      tails.forget(fact.dyno);
      scheduler.dispatch({ tag: 'ended', run: fact.dyno, status, reason });
    },
  });
  return new AgentJobs({ ...agent, world: parts.world, hasJobs: () => jobsIn(view()).length > 0 }, scheduler);
}

function runnersAmong(
  state: PeerState,
  oneOffs: OneOffs,
  job: Job,
  among: readonly PeerStatus[],
): readonly PeerId[] | string {
  const { view } = state.fold;
  try {
    const { app, release } = mustBeDeployed(view, job);
    const volumes = oneOffs.volumeUsers.volumesOf({ app, type: job.type, slug: release.slug }, true);
    mustBeFree(volumes, job.id);
    return peersWithRoom(among, {
      slug: release.slug && slugForCommand(release.slug, job.command, job.type),
      size: job.size,
      volumes,
      variants: variantsOf(app, release.slug),
      near: nearApp(peerStatusesIn(state), app),
      isInGroup: app.group !== null,
      isIsolated: isIsolated(app),
      container: release.slug && containerRulesOf(app, job.type, release.slug),
    });
  } catch (error) {
    if (error instanceof PlatformError) return error.message;
    throw error;
  }
}

function startRun(view: View, oneOffs: OneOffs, job: Job, run: JobRun): Promise<OneOff> {
  const { app, release } = mustBeDeployed(view, job);
  const { command, type, size, skipsEntrypoint } = job;
  const env = { KITH_JOB: job.id, KITH_JOB_TIME: new Date(run.tick).toISOString() };
  const request = {
    app: app.id,
    dyno: run.id as DynoId,
    command,
    type,
    size,
    env,
    attach: null,
    ...(skipsEntrypoint && { skipsEntrypoint }),
  };
  return oneOffs.start(app, release, { ...request, isJob: true, ttlMs: job.timeoutSeconds * 1_000 }, size);
}

function mustBeDeployed(view: View, job: Job): { readonly app: App; readonly release: Release } {
  const app = view.apps.get(job.app);
  const release = app && releaseOfData(app);
  if (app === undefined || release?.slug == null)
    throw new PlatformError('conflict', 'the app has no code yet. Deploy it first');
  return { app, release };
}
