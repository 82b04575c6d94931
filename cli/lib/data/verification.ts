import type { VolumeResource } from '../../../src/api/data/volume.ts';
import { describeFiles } from '../../../src/api/survival/describe-live-copy.ts';
import { poll } from '../api/poll.ts';
import { CliError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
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
  const hint = `See \`kith volumes:info ${name} -a ${app}\``;
  const started = await api.post(`${volumesPath(app, name)}/live-copy/verifications`);
  if (!waits)
    return screen.isJson ? screen.json(started) : screen.line(`The verification has started. ${hint}`);
  let healthyAt = performance.now();
  const look = async (): Promise<VolumeResource | null> => {
    // Reading the volume itself would measure all its files each time.
    const volume = (await api.get(volumesPath(app))).find((each) => [each.id, each.name].includes(name));
    const found = volume?.live_copy?.verification;
    if (volume !== undefined && (found?.verified_at ?? '') >= started.started_at) return volume;
    if (found?.is_running === true && found.problem === null) healthyAt = performance.now();
    if (performance.now() - healthyAt < FAULT_MS_MAX) return null;
    throw new CliError(`Cannot verify "${name}" now: ${found?.problem ?? 'the copying has stopped'}`, {
      hint,
    });
  };
  const volume = await screen.progress(`Verifying ${screen.paintErr.cyan(name)} of ${screen.app(app)}`, () =>
    poll(look, {
      everyMs: world.pollMs,
      withinMs: COPY_MS,
      lateMessage: `"${name}" is not verified yet`,
      hint,
    }),
  );
  if (screen.isJson) screen.json(volume);
  else screen.facts(verificationFacts(volume, world.now()));
  if (volume.live_copy?.verification?.damaged.length !== 0)
    throw new CliError(`Kith cannot mend some files of "${name}"`, {
      hint: 'See "Damage that remains" in `kith help docs/trouble/bad-disk.md`',
    });
}

export function verificationFacts(
  { live_copy: copy }: VolumeResource,
  now: number,
): Readonly<Record<string, string | undefined>> {
  if (copy?.verification === undefined) return {};
  const { verified_at: at, is_running: isRunning, mended, damaged, problem } = copy.verification;
  const running = isRunning ? ', in progress' : '';
  return {
    Verified:
      (at === null ? 'not yet' : formatMoment(at, now)) +
      (problem === null ? running : `, interrupted: ${problem}`),
    Mended: mended[0] && `${describeFiles(mended)}, last at ${formatMoment(mended[0].mended_at, now)}`,
    Damaged: describeFiles(damaged) || undefined,
  };
}
