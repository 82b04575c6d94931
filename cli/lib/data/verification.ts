import type { VolumeResource } from '../../../src/api/data/volume.ts';
import { describeFiles, describeVerifying } from '../../../src/api/survival/describe-live-copy.ts';
import { poll } from '../api/poll.ts';
import { CliError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import type { UpdateProgress } from '../print/screen.ts';
import { formatMoment } from '../print/time.ts';
import { COPY_MS, volumesPath } from './volumes.ts';

/** Outlasts the restart of an agent. */
const FAULT_MS_MAX = 60_000;

/** Fails if damage remains. */
export async function verifyLiveCopy(
  context: Pick<Context, 'api' | 'screen' | 'app' | 'world'>,
  name: string,
  waits: boolean,
): Promise<void> {
  const { api, screen, world } = context;
  const app = await context.app();
  if (!waits) {
    const started = await api.post(`${volumesPath(app, name)}/live-copy/verifications`);
    return screen.isJson
      ? screen.json(started)
      : screen.line(`The verification has started. ${hintOf(app, name)}`);
  }
  const volume = await verified(context, app, name);
  if (screen.isJson) screen.json(volume);
  else screen.facts(verificationFacts(volume, world.now()));
  if (volume.live_copy?.verification?.damaged.length !== 0)
    throw new CliError(`Kith cannot mend some files of "${name}"`, {
      hint: 'See "Damage that remains" in `kith help docs/trouble/bad-disk.md`',
    });
}

/** Starts a verification, and waits for its end. */
export async function verified(
  { api, screen, world }: Pick<Context, 'api' | 'screen' | 'world'>,
  app: string,
  name: string,
): Promise<VolumeResource> {
  const hint = hintOf(app, name);
  const started = await api.post(`${volumesPath(app, name)}/live-copy/verifications`);
  let healthyAt = performance.now();
  const look = async (update: UpdateProgress): Promise<VolumeResource | null> => {
    // Reading the volume itself would measure all its files each time.
    const volume = (await api.get(volumesPath(app))).find((each) => [each.id, each.name].includes(name));
    const found = volume?.live_copy?.verification;
    if (volume !== undefined && (found?.verified_at ?? '') >= started.started_at) return volume;
    const progress = found && describeVerifying(found);
    if (progress != null) update(progress, { isLogged: true });
    if (found?.is_running === true && found.problem === null) healthyAt = performance.now();
    if (performance.now() - healthyAt < FAULT_MS_MAX) return null;
    throw new CliError(`Cannot verify "${name}" now: ${found?.problem ?? 'the copying has stopped'}`, {
      hint,
    });
  };
  return screen.progress(`Verifying ${screen.paintErr.cyan(name)} of ${screen.app(app)}`, (update) =>
    poll(() => look(update), {
      everyMs: world.pollMs,
      withinMs: COPY_MS,
      lateMessage: `"${name}" is not verified yet`,
      hint,
    }),
  );
}

function hintOf(app: string, name: string): string {
  return `See \`kith volumes:info ${name} -a ${app}\``;
}

export function verificationFacts(
  { live_copy: copy }: VolumeResource,
  now: number,
): Readonly<Record<string, string | undefined>> {
  if (copy?.verification === undefined) return {};
  const { verified_at: at, is_running: isRunning, mended, damaged, problem } = copy.verification;
  const progress = describeVerifying(copy.verification);
  const running = isRunning ? `, in progress${progress === null ? '' : `: ${progress}`}` : '';
  return {
    Verified:
      (at === null ? 'not yet' : formatMoment(at, now)) +
      (problem === null ? running : `, interrupted: ${problem}`),
    Mended: mended[0] && `${describeFiles(mended)}, last at ${formatMoment(mended[0].mended_at, now)}`,
    Damaged: describeFiles(damaged) || undefined,
  };
}
