import { isGarbled } from '../../src/lib/text/is-garbled.ts';
import { patchConfig, type ConfigVars } from '../lib/deploys/config-vars.ts';
import { EditedFile } from '../lib/edited-file.ts';
import { envLine, parseEnvFile } from '../lib/deploys/env-file.ts';
import { ApiError, CliError, UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import type { Context } from '../lib/line/context.ts';
import { readVars, SITE_VARS_FLAG } from '../lib/sites/site-vars.ts';

type Editing = Context & { readonly flags: { readonly site: string | undefined } };

const HEAD = '# Config vars, as KEY=value. Delete a line to remove its config var.\n';

export default defineCommand({
  ofApp: true,
  flags: { site: SITE_VARS_FLAG },
  args: { key: { is: 'optional', summary: 'edit only this config var' } },
  details:
    'Opens the config vars in $VISUAL or $EDITOR and applies your changes in a single release. If they cannot be applied, your edits are kept in a file.',
  examples: ['EDITOR=nano kith config:edit', 'kith config:edit PRIVATE_KEY'],
  async run(context) {
    const { screen, args, world } = context;
    const before = await readVars(context, context.flags.site);
    await using file = await EditedFile.open(world);
    try {
      const after =
        args.key === undefined
          ? await editAll(context, file, before)
          : await editOne(context, file, before, args.key);
      if (after === null) screen.note('Nothing was changed');
      if (screen.isJson) screen.json(after ?? before);
    } catch (error) {
      throw await file.keepFor(error);
    }
  },
});

/**
 * Reopens the editor until the saved text can be applied.
 * @returns all config vars afterwards, or null if nothing changed
 */
async function editAll(context: Editing, file: EditedFile, before: ConfigVars): Promise<ConfigVars | null> {
  const lines = Object.entries(before).map(([key, value]) => `${envLine(key, value)}\n`);
  let text = HEAD + lines.join('');
  for (;;) {
    const saved = await file.edit(text);
    if (saved.trim() === '' && lines.length > 0)
      throw new CliError('The file is empty: nothing was changed', {
        hint: 'To remove all config vars, use `kith config:unset KEY -a APP`',
      });
    try {
      const after = parseEnvFile(saved, 'the file', (warning) => context.screen.warn(warning));
      return await change(context, file, before, after);
    } catch (error) {
      // Saving the text unchanged means that the user wants to give up.
      if (!isMendable(error) || saved === text || context.world.stdin.isTTY !== true) throw error;
      const reason = [error.message, error.hint ?? ''].join('. ').replaceAll(/\s+/g, ' ').trim();
      // Replace the first line instead of adding one, so that line numbers in the error stay correct.
      text = `# ${reason}\n${saved.replace(/^#.*\r?\n/, '')}`;
    }
  }
}

/** @returns all config vars afterwards, or null if nothing changed */
async function editOne(
  context: Editing,
  file: EditedFile,
  before: ConfigVars,
  key: string,
): Promise<ConfigVars | null> {
  const value = Object.hasOwn(before, key) ? (before[key] ?? '') : '';
  const text = await file.edit(value);
  // Editors on Windows end lines with CRLF.
  const saved = value.includes('\r') ? text : text.replaceAll('\r\n', '\n');
  // Editors add a final newline.
  const edited = value.endsWith('\n') ? saved : saved.replace(/\r?\n$/, '');
  // Quitting without changes must not create an empty config var.
  if (value === edited) return null;
  if (isGarbled(edited) && !isGarbled(value)) {
    throw new UsageError(`The value of ${key} is not UTF-8: nothing was changed`, 'Save the file in UTF-8');
  }
  return change(context, file, before, { ...before, [key]: edited });
}

/**
 * Applies the edits without overwriting concurrent changes by other users.
 * @returns all config vars afterwards, or null if nothing was edited
 */
async function change(
  context: Editing,
  file: EditedFile,
  before: ConfigVars,
  edited: ConfigVars,
): Promise<ConfigVars | null> {
  const patch = changesBetween(before, edited);
  const keys = Object.keys(patch);
  if (keys.length === 0) return null;
  const others = changesBetween(before, await readVars(context, context.flags.site));
  const disputed = keys.filter((key) => Object.hasOwn(others, key));
  if (disputed.length > 0) {
    throw new CliError(
      `Someone else changed ${disputed.join(', ')} while you were editing. Your edits were not applied`,
      {
        hint: 'Run `kith config:edit -a APP` again',
      },
    );
  }
  const removed = keys.filter((key) => patch[key] === null);
  if (removed.length > 0) context.screen.note(`Removing ${removed.join(', ')}`);
  return patchConfig(
    context,
    patch,
    removed.length === keys.length ? 'Unsetting' : 'Setting',
    context.flags.site,
    // Ctrl-C during the wait must not leave the secrets on disk.
    () => file[Symbol.asyncDispose](),
  );
}

/** Whether the user can fix the error by editing again. */
function isMendable(error: unknown): error is CliError {
  return error instanceof UsageError || (error instanceof ApiError && error.status === 422);
}

/** The patch that turns `before` into `after`. A null value removes a config var. */
function changesBetween(before: ConfigVars, after: ConfigVars): Readonly<Record<string, string | null>> {
  const removed = Object.keys(before).filter((key) => !Object.hasOwn(after, key));
  const changed = Object.entries(after).filter(
    ([key, value]) => !Object.hasOwn(before, key) || before[key] !== value,
  );
  return Object.fromEntries([...changed, ...removed.map((key) => [key, null] as const)]);
}
