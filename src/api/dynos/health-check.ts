import type { ProcessType } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { HealthCheck, Probe } from '../../ledger/health-checks/check-types.ts';
import { checksOf, type TypeChecks } from '../../ledger/health-checks/checks-of.ts';
import { RELEASE_TYPE } from '../../ledger/releases/release-status.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import { idleCheck } from '../idle-settings.ts';

/** Has one of `path`, `command` and `uptime`. */
type ProbeFields = {
  readonly path?: string;
  readonly content?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly command?: string | readonly string[];
  readonly uptime?: number;
};

/** Times are in seconds. */
export type CheckResource = ProbeFields & {
  readonly interval: number;
  readonly timeout: number;
  readonly retries: number;
  readonly start_period: number;
  readonly start_only: boolean;
};

/** The checks that a process type's new dynos get. With a `source` and no checks, they are turned off. */
export type HealthChecksResource = {
  readonly type: string;
  readonly source: TypeChecks['source'];
  /** Whether the type has a setting, which may change only the timing. */
  readonly has_setting: boolean;
  readonly checks: readonly CheckResource[];
  /** Why the setting has no effect. Absent if it has one. */
  readonly notes?: readonly string[];
};

/** One entry for each process type that is deployed or has a setting. */
export function healthChecksOf(app: App): readonly HealthChecksResource[] {
  const types = new Set([...Object.keys(currentSlug(app)?.processTypes ?? {}), ...app.checks.keys()]);
  types.delete(RELEASE_TYPE);
  return [...types].sort().map((type) => healthChecksResource(app, type as ProcessType));
}

export function healthChecksResource(app: App, type: ProcessType): HealthChecksResource {
  const { source, checks } = checksOf(app, currentSlug(app), type);
  const notes = idleCheck(app, type);
  return {
    type,
    source,
    has_setting: app.checks.has(type),
    checks: checks.map(checkResource),
    ...(notes.length > 0 && { notes }),
  };
}

function checkResource(check: HealthCheck): CheckResource {
  return {
    ...probeFields(check.probe),
    interval: check.intervalMs / 1_000,
    timeout: check.timeoutMs / 1_000,
    retries: check.retries,
    start_period: check.startPeriodMs / 1_000,
    start_only: check.isStartOnly === true,
  };
}

function probeFields(probe: Probe): ProbeFields {
  if (probe.tag === 'command') return { command: probe.command };
  if (probe.tag === 'uptime') return { uptime: probe.ms / 1_000 };
  return { path: probe.path, content: probe.content, headers: Object.fromEntries(probe.headers) };
}
