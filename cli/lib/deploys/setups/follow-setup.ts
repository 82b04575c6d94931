import type { AppSetupResource } from '../../../../src/api/pipelines/app-setup.ts';
import { colouredText } from '../../../../src/lib/text/visible-text.ts';
import { orAbsent } from '../../api/or-absent.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { poll, whilePending } from '../../api/poll.ts';
import type { World } from '../../line/world.ts';
import type { Screen } from '../../print/screen.ts';
import { shownOutput } from '../../print/shown-output.ts';
import { keyValue } from '../../../../src/lib/text/overridden.ts';

/** Idle timeout. A quiet build does not trigger it, because the peer sends keep-alives. */
const SILENCE_MS = 10 * 60_000;
/** Longer than the two hours after which the cluster fails a setup. */
export const SETUP_MS_MAX = 3 * 3_600_000;

/** Arguments shared by commands that set up an app from source code. */
export const SETUP_ARGS = {
  dir: { is: 'optional', summary: 'folder or .tar.gz archive (default: current folder)' },
} as const;
export const SETUP_FLAGS = {
  env: {
    kind: 'list',
    short: 'e',
    value: 'KEY=VALUE',
    summary: 'config var to set; may be given more than once',
    pairs: keyValue,
  },
  version: { value: 'VERSION', summary: 'source version to show in the release (default: current commit)' },
} as const;

/** A `World` for running git in the source folder. */
export function sourcesAt(world: World, dir: string | undefined): World {
  return dir === undefined || dir === '.' ? world : { ...world, cwd: dir };
}

/**
 * Prints the output of the release and postdeploy commands. A failed setup deletes the app's log along with the app.
 */
function showPostdeploy(screen: Screen, { postdeploy }: AppSetupResource): void {
  if (postdeploy === null || postdeploy.output === '') return;
  for (const line of postdeploy.output.split('\n')) screen.output(`${colouredText(line)}\n`);
}

/**
 * Prints a setup's build and postdeploy output and waits for the result.
 * @param isQuiet leaves the warnings of a successful setup to the caller
 * @throws CliError if the setup fails
 */
export async function followSetup(
  context: Context,
  id: string,
  { isQuiet = false } = {},
): Promise<AppSetupResource> {
  const { api, screen, world } = context;
  const path = `/app-setups/${id}` as const;
  const output = await poll(
    async () => {
      const setup = await api.get(path);
      if (setup.status !== 'pending') return 'none';
      return await orAbsent(api.stream(`${path}/output`, { timeoutMs: SILENCE_MS }));
    },
    { everyMs: world.pollMs, withinMs: SETUP_MS_MAX, lateMessage: 'The build has not been started' },
  );
  if (output !== 'none') {
    for await (const text of shownOutput(output)) screen.output(text);
  }
  const setup = await whilePending(() => api.get(path), {
    everyMs: world.pollMs,
    withinMs: SETUP_MS_MAX,
    lateMessage: 'Timed out waiting for the setup',
    hint: 'See `kith apps`',
  });
  showPostdeploy(screen, setup);
  if (isQuiet && setup.status === 'succeeded') return setup;
  for (const warning of setup.warnings ?? []) screen.warn(warning);
  if (setup.status === 'succeeded') return setup;
  const details = setup.manifest_errors.map((error) => `app.json: ${error}`).join('\n');
  throw new CliError(`The setup failed: ${setup.failure_message ?? 'unknown reason'}`, {
    hint: details === '' ? 'No app was left behind. Fix the problem and try again' : details,
  });
}
