import { dequal } from 'dequal';
import { notFound } from '../../errors.ts';
import type { AppId, ProcessType, VolumeId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { isSingleton, quantityOf } from '../../ledger/apps/placement-rules.ts';
import type { Command } from '../../ledger/command.ts';
import { withoutGuess } from '../../ledger/containers/without-guess.ts';
import { jobIdOf } from '../../ledger/jobs/jobs-of.ts';
import { pathOfKey, settingId, type Setting, type SettingValues } from '../../ledger/ordered-apps/setting.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import type { View } from '../../ledger/view.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { assertNever } from '../../step.ts';
import { keyOfJob, readSettings } from './read-settings.ts';

/**
 * The ordinary commands that give an app these settings. None of them deletes data. Removals come first, because they
 * make room. All rules change at once, so that an app that changes its login is never open.
 */
export function settingCommands(view: View, app: App, wanted: readonly Setting[]): readonly Command[] {
  const due = dueSettings(view, app, wanted);
  const rules = due.flatMap((each) => (each.kind === 'rule' ? [[each.key, each.value] as const] : []));
  const routing: Command = { type: 'routing.set', app: app.id, changes: Object.fromEntries(rules) };
  return [
    ...due.flatMap((each) => (each.value === null ? commandsFor(view, app, each) : [])),
    ...(rules.length > 0 ? [routing] : []),
    ...due.flatMap((each) => (each.value === null ? [] : commandsFor(view, app, each))),
  ];
}

/** A type without dynos may or may not have an entry in the formation. */
export function hasSettings(view: View, app: App, wanted: readonly Setting[]): boolean {
  return dueSettings(view, app, wanted).every(
    ({ kind, key, value }) =>
      kind === 'formation' && (value?.quantity ?? 0) + quantityOf(app, key as ProcessType) === 0,
  );
}

function dueSettings(view: View, app: App, wanted: readonly Setting[]): readonly Setting[] {
  const now = readSettings(view, app);
  return wanted.filter((each) => !dequal(now.get(settingId(each))?.value ?? null, each.value));
}

export function volumeNamed(view: View, app: AppId, name: string): Volume | undefined {
  return view.apps
    .get(app)
    ?.volumes.values()
    .find((volume) => volume.name === name);
}

function commandsFor(view: View, owner: App, { kind, key, value }: Setting): readonly Command[] {
  const app = owner.id;
  const process = key.split(':')[0] as ProcessType;
  switch (kind) {
    case 'formation':
      return scale(owner, process, value);
    case 'check':
      return [{ type: 'check.set', app, process, setting: value }];
    case 'container': {
      const unset = Object.keys(withoutGuess(owner.containers.get(process)?.settings ?? {})).map(
        (name) => [name, null] as const,
      );
      const settings = { ...Object.fromEntries(unset), ...value?.settings };
      return [
        {
          type: 'container.update',
          app,
          process,
          mayBeRoot: false,
          privileges: [],
          ...value,
          settings,
          files: {},
        },
      ];
    }
    case 'file': {
      const file = value && { ...value, content: Buffer.from(value.content, 'base64') };
      return [{ type: 'container.update', app, process, settings: {}, files: { [pathOfKey(key)]: file } }];
    }
    case 'port':
      return [
        value === null
          ? { type: 'port.close', app, process }
          : { type: 'port.open', app, process, number: value },
      ];
    case 'published': {
      if (value !== null) return [{ ...value, type: 'port.publish', app, process: value.type }];
      const port = owner.published.get(key);
      return port === undefined
        ? []
        : [{ type: 'port.unpublish', app, protocol: port.protocol, first: port.first }];
    }
    case 'mount': {
      const about = { type: 'volume.mount', app, volume: mustFindVolume(view, app, key) } as const;
      return [
        { ...about, mount: null },
        { ...about, mount: value },
      ];
    }
    case 'share': {
      const about = { type: 'volume.share', app, process, path: pathOfKey(key) } as const;
      const from = value && { ...value, volume: mustFindVolume(view, value.owner, value.volume) };
      return [
        { ...about, from: null },
        { ...about, from },
      ];
    }
    case 'job': {
      const old = [...owner.jobs.values()].filter((job) => keyOfJob(job) === key);
      const removals = old.map(({ id }): Command => ({ type: 'job.remove', app, job: id }));
      // The id of a removed job cannot be used again.
      const job = jobIdOf(`${app} ${key} ${owner.ordered?.revision}`);
      return value === null ? removals : [...removals, { type: 'job.add', app, job, spec: value }];
    }
    case 'jobPause':
      return [{ type: 'job.pause', app, isPaused: value !== null }];
    case 'feature':
      return [{ type: 'app.update', app, features: { [key]: value !== null } }];
    case 'redirect':
      return [{ type: 'redirect.set', app, redirect: value }];
    case 'hsts':
      return [{ type: 'hsts.set', app, hsts: value }];
    case 'autosleep':
      return [{ type: 'formation.autosleep', app, after: value ?? 'auto' }];
    case 'group':
      return [{ type: 'group.set', app, group: value }];
    case 'rule':
      return [];
    default:
      return assertNever(kind);
  }
}

/** A singleton cannot be scaled above one, and a type with more dynos cannot become a singleton. */
function scale(app: App, process: ProcessType, value: SettingValues['formation'] | null): readonly Command[] {
  if (!Object.hasOwn(currentSlug(app)?.processTypes ?? {}, process)) return [];
  const update = { type: process, quantity: value?.quantity ?? 0, ...(value && { size: value.size }) };
  const scaled: Command = { type: 'formation.scale', app: app.id, updates: [update] };
  if (value === null || value.isSingleton === isSingleton(app, process)) return [scaled];
  const single: Command = { type: 'formation.singleton', app: app.id, process, on: value.isSingleton };
  return value.isSingleton ? [scaled, single] : [single, scaled];
}

function mustFindVolume(view: View, app: AppId, name: string): VolumeId {
  const volume = volumeNamed(view, app, name);
  if (volume === undefined) throw notFound('volume', `The site has no volume "${name}"`);
  return volume.id;
}
