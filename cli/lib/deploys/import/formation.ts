import type { DynoResource } from '../../../../src/api/dynos/dyno.ts';
import { describeCrash, hopelessDynos } from '../../../../src/outcomes/judge/hopeless-dynos.ts';
import { DEFAULT_SIZE, DYNO_SIZES, parseSize } from '../../../../src/dyno-sizes.ts';
import { poll } from '../../api/poll.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { newestReleases } from '../releases.ts';
import type { ImportState } from './import-state.ts';
import type { SourceProcess } from './source.ts';
import { retryHeldBack } from '../push/retry-release.ts';
import { mustStillRun, waitIfStrict } from '../push/wait-for-release.ts';
import type { ReleaseResource } from '../../../../src/api/deploys/release.ts';

const WAIT_MS = 10 * 60_000;

/** Maps a size to one of ours that fits the largest host. Fir's names, such as `dyno-2c-4gb`, state their memory. */
export function sizeHere(name: string, hostMiB: number): string {
  const sizes = DYNO_SIZES.filter((size) => size.name !== 'Eco');
  const wantedMiB = Number(/([\d.]+)gb$/i.exec(name)?.[1] ?? 0) * 1_024;
  const size = parseSize(name) ?? sizes.find(({ memoryMiB }) => memoryMiB >= wantedMiB);
  if (size !== undefined && size.memoryMiB <= hostMiB) return size.name;
  return (sizes.findLast(({ memoryMiB }) => memoryMiB <= hostMiB) ?? DEFAULT_SIZE).name;
}

export function describeFormation(formation: readonly SourceProcess[]): string {
  return formation
    .map(({ type, quantity, size }) => `${type}=${quantity}${size === null ? '' : `:${size}`}`)
    .join(' ');
}

export async function declaredTypes({ api }: Context, { path }: ImportState): Promise<readonly string[]> {
  const formation = await api.get(`${path}/formation`);
  return formation.filter(({ command }) => command !== '').map(({ type }) => type);
}

/** Scales the process types that the code here declares. */
export async function scale(
  context: Context,
  state: ImportState,
  formation: readonly SourceProcess[],
): Promise<void> {
  const declared = await declaredTypes(context, state);
  const updates = formation
    .filter(({ type }) => declared.includes(type))
    .map((each) => ({ ...each, size: each.size ?? undefined }));
  if (updates.length > 0) await context.api.patch(`${state.path}/formation`, { updates });
}

/** Also waits for one-off dynos and release commands, which could write to the data that is being replaced. */
export async function stopDynos(context: Context, state: ImportState): Promise<void> {
  state.mark({ formation: null });
  await state.save();
  await scale(
    context,
    state,
    (await declaredTypes(context, state)).map((type) => ({ type, quantity: 0, size: null })),
  );
  await untilDynos(context, state, 'stop', (dynos) => dynos.length === 0);
}

/** Waits until each scaled process type has a dyno of the current release up. */
export async function untilUp(context: Context, state: ImportState): Promise<void> {
  await retryHeldBack(context, state.name);
  const formation = await context.api.get(`${state.path}/formation`);
  await untilDynos(context, state, 'start', async (dynos, newest) => {
    if (newest?.fallback !== undefined) await waitIfStrict(context, await mustStillRun(context, newest));
    const release = newest?.id ?? '';
    const [crashed] = hopelessDynos(dynos, release);
    if (crashed !== undefined)
      throw new CliError(describeCrash(crashed), { hint: `See why: kith logs -a ${state.name}` });
    const up = dynos.filter((dyno) => dyno.release.id === release && ['up', 'idle'].includes(dyno.state));
    return formation.every(({ type, quantity }) => quantity === 0 || up.some((dyno) => dyno.type === type));
  });
}

async function untilDynos(
  { api, world }: Context,
  { name, path }: ImportState,
  verb: string,
  isMet: (dynos: readonly DynoResource[], release: ReleaseResource | undefined) => boolean | Promise<boolean>,
): Promise<void> {
  await poll(
    async () => {
      const newest = (await newestReleases(api, path, 20)).find(({ status }) => status !== 'failed');
      return (newest?.status !== 'pending' && (await isMet(await api.get(`${path}/dynos`), newest))) || null;
    },
    {
      everyMs: world.pollMs / 4,
      withinMs: WAIT_MS,
      lateMessage: `The dynos of "${name}" did not ${verb} within 10 minutes`,
      hint: `See \`kith ps -a ${name}\``,
    },
  );
}

/** Ends an import: protects the data, then starts all process types and scheduled jobs. */
export async function finishImport(context: Context, state: ImportState): Promise<void> {
  await state.save('copied');
  await scale(context, state, state.progress.formation);
  await context.api.put(`/kith${state.path}/job-pause`, {
    paused: state.progress.activity.hasPausedJobs === true,
  });
  await state.save('done');
}
