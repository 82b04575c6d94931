import { notFound } from '../../errors.ts';
import type { AppId, JobId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import { digest } from '../codec.ts';
import type { Job, JobSpec } from './job-types.ts';
import type { Release } from '../releases/release-types.ts';
import { fromValues } from '../../lib/collections/from-values.ts';
import { currentRelease } from '../releases/current-release.ts';

/** Apps are immutable, and the scheduler asks every second. */
const known = new WeakMap<App, readonly Job[]>();

/** The jobs that users added and those in the current release's app.json, oldest first. */
export function jobsOf(app: App): readonly Job[] {
  if (app.destroyed) return [];
  const jobs =
    known.get(app) ??
    [...app.jobs.values(), ...deployedJobs(app)]
      .map((job) => (app.jobPause === null ? job : { ...job, pause: app.jobPause }))
      .sort((a, b) => a.createdAt - b.createdAt || (a.id < b.id ? -1 : 1));
  known.set(app, jobs);
  return jobs;
}

const jobsOfApps = fromValues(jobsOf);

export function jobsIn(view: { readonly apps: ReadonlyMap<AppId, App> }): readonly Job[] {
  return jobsOfApps(view.apps);
}

/** Whether the app's Stop has paused its jobs. */
export function waitsForStart({ jobPause }: App): boolean {
  return jobPause?.isPaused === true && jobPause.byStop === true;
}

/** Whether the app was stopped and then only scaled up, which leaves its jobs paused. */
export function runsWithoutItsJobs(app: App): boolean {
  return (
    waitsForStart(app) &&
    jobsOf(app).length > 0 &&
    app.formation.values().some(({ quantity }) => quantity > 0)
  );
}

export function mustFindJob(app: App, id: string): Job {
  const found = jobsOf(app).find((job) => job.id === id);
  if (found !== undefined) return found;
  throw notFound(
    'job',
    `App "${app.name}" has no job "${id}"`,
    'List jobs and their ids with `kith schedule -a APP`',
  );
}

export function jobIdOf(seed: string): JobId {
  return digest(seed).slice(0, 8) as JobId;
}

/** Equal for jobs that run the same command at the same times. */
export function jobKey({ cron, zone, command }: JobSpec): string {
  return JSON.stringify([cron, zone, command]);
}

/** Carries the age of each job from parents to child. A release that did not succeed changes nothing. */
export function jobsSince(
  { status, slug, hlc }: Pick<Release, 'status' | 'slug' | 'hlc'>,
  parents: readonly Release[],
): Pick<Release, 'jobsSince'> {
  const inherited = parents.flatMap((parent) => [...(parent.jobsSince ?? [])]).sort(([, a], [, b]) => b - a);
  const keys = status === 'succeeded' ? (slug?.jobs ?? []).map(jobKey) : inherited.map(([key]) => key);
  if (keys.length === 0) return {};
  const earliest = new Map(inherited);
  return { jobsSince: new Map(keys.map((key) => [key, earliest.get(key) ?? hlc.ms])) };
}

/** An entry keeps its id, and so its history, for as long as successive releases have it. */
function deployedJobs(app: App): readonly Job[] {
  const current = currentRelease(app);
  if (current?.slug?.jobs === undefined) return [];
  return current.slug.jobs.map((spec) => {
    const key = jobKey(spec);
    const createdAt = current.jobsSince?.get(key) ?? current.hlc.ms;
    return { ...spec, id: jobIdOf(app.id + key), app: app.id, source: 'app.json', createdAt };
  });
}
