import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { strayKeys } from '../../src/deploys/setups/stray-keys.ts';
import { decodeText } from '../../src/lib/text/decode-text.ts';
import { orAbsent } from '../lib/api/or-absent.ts';
import { CONSENT_FLAGS, parseKinds } from '../lib/deploys/compose/consent.ts';
import { parsePairs } from '../lib/deploys/config-vars.ts';
import { parseEnvFile } from '../lib/deploys/env-file.ts';
import { git } from '../lib/deploys/push/git.ts';
import { SETUP_ARGS, SETUP_FLAGS, sourcesAt } from '../lib/deploys/setups/follow-setup.ts';
import { setUpExisting, showDifference } from '../lib/deploys/setups/set-up-existing.ts';
import { setUpNew } from '../lib/deploys/setups/set-up-new.ts';
import { hasKithKey, parseSetup, readSetupText } from '../lib/deploys/setups/setup-file.ts';
import { backupSecrets } from '../lib/deploys/setups/target.ts';
import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import type { Context } from '../lib/line/context.ts';
import { fileError } from '../lib/line/file-error.ts';

export default defineCommand({
  args: SETUP_ARGS,
  flags: {
    app: { short: 'a', value: 'APP', summary: 'app name (default: a generated name)' },
    ...SETUP_FLAGS,
    'env-file': { value: 'FILE', summary: 'config vars to set, as `kith config --shell` prints them' },
    'dry-run': { kind: 'boolean', summary: 'only show what would change' },
    ...CONSENT_FLAGS,
    confirm: { short: 'c', value: 'APP', summary: 'change an existing app without asking' },
  },
  details:
    "Gives an app everything that its app.json specifies. A new app is removed again if its setup fails. An existing app keeps its code, its data, its config vars' values, and all that the file lacks. Its postdeploy script does not run.",
  examples: [
    'kith apps:setup guestbook/ -a guestbook -e ADMIN=ada@example.com',
    'kith apps:setup -a shop --dry-run',
  ],
  async run(context) {
    const { api, args, flags, world } = context;
    const dir = args.dir ?? '.';
    const allow = parseKinds(flags.allow);
    const config = {
      ...(await readVars(context, flags['env-file'])),
      ...parsePairs(flags.env, 'Example: --env MODE=demo'),
    };
    const text = await readSetupText(world, dir);
    for (const warning of strayKeys(text ?? '').warnings) context.screen.warn(`app.json: ${warning}`);
    const version = flags.version ?? (await git(sourcesAt(world, args.dir), 'rev-parse', 'HEAD'));
    const job = { dir, version, allow, secrets: { ...backupSecrets(world), config } };
    const known =
      flags.app === undefined ? null : await orAbsent(api.get(`/apps/${encodeURIComponent(flags.app)}`));
    if (known === null && !flags['dry-run'])
      return setUpNew(context, {
        ...job,
        app: flags.app,
        wanted: hasKithKey(text) ? parseSetup(text) : null,
      });
    if (text === null && known !== null)
      throw new CliError(
        `The app "${known.name}" already exists, and "${dir}" has no app.json to apply to it`,
        {
          hint: `To write one, run \`kith apps:describe -a ${known.name} -o app.json\``,
        },
      );
    const whole = { ...job, app: known?.name ?? flags.app ?? 'APP', wanted: parseSetup(text ?? '{}') };
    return flags['dry-run']
      ? showDifference(context, whole, known === null)
      : setUpExisting(context, whole, flags.confirm);
  },
});

async function readVars(
  { world, screen }: Context,
  file: string | undefined,
): Promise<Readonly<Record<string, string>>> {
  if (file === undefined) return {};
  const bytes = await readFile(resolve(world.cwd, file)).catch((cause: unknown) =>
    Promise.reject(fileError(file, cause)),
  );
  return parseEnvFile(decodeText(bytes), file, (warning) => screen.warn(warning));
}
