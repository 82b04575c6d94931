import { isDeepStrictEqual } from 'node:util';
import { describeMemory } from '../../../dynos/limits.ts';
import type { FormationResource } from '../../../../../src/api/dynos/formation.ts';
import { stopOrStart } from '../../../../../src/api/dynos/stop-start.ts';
import { DEFAULT_SIZE } from '../../../../../src/dyno-sizes.ts';
import { ONE_OFF_START_MS } from '../../../../../src/dynos/life/timeouts.ts';
import { CliError } from '../../../line/cli-error.ts';
import { terminalOf } from '../../../line/terminal.ts';
import { captureOutput } from '../../../dynos/run/run-attached.ts';
import { changeIf, type Change, type Comparison } from './change.ts';
import { hostOf } from './hosts.ts';
import { COMPLETED_VAR } from '../../../../../src/lib/settings/compose-marker.ts';
import { printWarnings } from '../../../print/print-warnings.ts';
import { wantsDevices } from '../plan/devices.ts';

export function unpinChanges({ context, path, service, formation, marker }: Comparison): readonly Change[] {
  const { type, peer } = service;
  const isPinned = marker.pinned && formation.some((entry) => entry.type === type && entry.pin !== undefined);
  return changeIf(isPinned && peer === null && !wantsDevices(service), 'unpin it', () =>
    context.api.delete(`/kith${path}/formation/${type}/pin`),
  );
}

type Scale = {
  readonly live: FormationResource | undefined;
  readonly running: number;
  readonly quantity: number;
  readonly size: string;
};

/** A service's formation now, and its quantity and size after the run. */
export function scaleOf({ service, formation, options }: Comparison): Scale {
  const live = formation.find((entry) => entry.type === service.type);
  const running = live?.quantity ?? 0;
  const earlier = options.restoresScale === true ? live?.stopped_quantity : undefined;
  const keepsScale = options.staysStopped === true || service.isPaused === true;
  const quantity = keepsScale ? running : (service.quantity ?? (running || earlier || 1));
  const keepsSize = options.catalogue !== undefined && (running > 0 || live?.size !== DEFAULT_SIZE.name);
  const size = (keepsSize ? live?.size : null) ?? service.size ?? live?.size ?? DEFAULT_SIZE.name;
  return { live, running, quantity, size };
}

/** @param isStopped an earlier step of this run stops the dynos */
export function formationChanges(comparison: Comparison, isStopped: boolean): readonly Change[] {
  const {
    context: { api, screen },
    path,
    service,
  } = comparison;
  const { type } = service;
  const { live, running, quantity, size } = scaleOf(comparison);
  const isScaled = isStopped || quantity !== running || size !== live?.size;
  const mustPin = service.peer !== null || wantsDevices(service);
  // A dry run can show the other steps while the cluster still lacks Docker.
  const peer = mustPin || comparison.options.isDryRun !== true ? hostOf(comparison) : '';
  const devices = [...new Set(service.devices)].sort();
  const isPinned = live?.pin?.peer.name === peer && isDeepStrictEqual(live.pin.devices, devices);
  return [
    ...changeIf(mustPin && !isPinned, [`pin it to ${peer}`, ...devices].join(', with '), async () =>
      printWarnings(screen, await api.put(`/kith${path}/formation/${type}/pin`, { peer, devices })),
    ),
    ...changeIf(
      isScaled,
      `scale to ${type}=${quantity}:${size} (${describeMemory(service.settings, size)})`,
      () =>
        resumesJobs(comparison)
          ? api.patch(`${path}/formation`, { updates: [{ type, quantity, size }], action: 'start' })
          : api.patch(`${path}/formation/${type}`, { quantity, size }),
    ),
    ...(isScaled ? [] : jobChanges(comparison)),
  ];
}

/** The Start of a service that needs no scaling. */
export function jobChanges(comparison: Comparison): readonly Change[] {
  const { context, service, formation } = comparison;
  return changeIf(resumesJobs(comparison), 'resume its jobs', () =>
    stopOrStart(context.api, service.app, 'start', [], formation),
  );
}

function resumesJobs({ formation, options }: Comparison): boolean {
  return options.staysStopped !== true && formation.some(({ stopped_jobs }) => stopped_jobs);
}

type Task = Pick<Comparison, 'context' | 'path'> & {
  readonly service: Pick<Comparison['service'], 'type' | 'size' | 'service'>;
};

export function setCompleted({ context, path }: Task, value: 'true' | null): Promise<unknown> {
  return context.api.patch(`${path}/config-vars`, { [COMPLETED_VAR]: value });
}

/** The dyno is attached, so it ends with this command and never overlaps the next attempt for long. */
export async function runOnce(comparison: Task): Promise<void> {
  const {
    context,
    path,
    service: { type, size, service },
  } = comparison;
  const body = { attach: true, command: type, type, size, ...terminalOf(context.world, false).params };
  const dyno = await context.api.post(`${path}/dynos`, body, { timeoutMs: ONE_OFF_START_MS });
  const { status, output } = await captureOutput(context, dyno);
  for (const line of output === '' ? [] : output.split('\n')) context.screen.note(`    ${line}`);
  if (status !== 0)
    throw new CliError(`The service ${service} exited with status ${status}`, {
      hint: 'Fix the cause, then repeat the command',
    });
  await setCompleted(comparison, 'true');
}
