import { realpath, stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { replaceFile } from '../../../../outside/replace.ts';
import { parseJson } from '../../../../src/deploys/builds/parse-json.ts';
import { appJsonFields, type Fields } from '../../../../src/deploys/setups/app-json-fields.ts';
import { isGarbled } from '../../../../src/lib/text/is-garbled.ts';
import { jsonOrNull } from '../../../../src/lib/text/json-or-null.ts';
import { visibleText } from '../../../../src/lib/text/visible-text.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { fileError } from '../../line/file-error.ts';
import { textOrNull } from './setup-file.ts';

/** Prints an app's app.json, or writes it over the file's earlier version. */
export async function writeAppJson(context: Context, app: string, output: string | undefined): Promise<void> {
  const { api, screen, world } = context;
  const path = output === undefined || output === '-' ? null : resolve(world.cwd, output);
  const before = path === null ? '' : ((await textOrNull(path)) ?? '');
  const { fields, notes } = await appJsonFields(api, app, path === null ? {} : fieldsOf(before, path));
  for (const note of notes) screen.warn(visibleText(note));
  if (path === null) return screen.json(fields);
  const text = `${JSON.stringify(fields, null, /^[ \t]+/m.exec(before)?.[0] ?? 2)}\n`;
  const { mode } = await stat(path).catch(() => ({ mode: 0o644 }));
  await replaceFile(
    await realpath(path).catch(() => path),
    before.includes('\r\n') ? text.replaceAll('\n', '\r\n') : text,
    { mode: mode & 0o777 },
  ).catch((cause: unknown) => Promise.reject(fileError(path, cause)));
  if (screen.isJson) return screen.json({ path, notes });
  screen.line(
    `Wrote ${output}. It has no secrets, so keep the values of \`kith config -a ${app}\` elsewhere`,
  );
}

/** Only a file that survives being rewritten is updated. */
function fieldsOf(text: string, path: string): Fields {
  if (text.trim() === '') return {};
  const json = jsonOrNull(text);
  if (typeof json === 'object' && json !== null && !Array.isArray(json) && !isGarbled(text))
    return parseJson(text) as Fields;
  const flaw = isGarbled(text) ? 'it is not in UTF-8' : 'it has comments, or is not a plain JSON object';
  throw new CliError(`Cannot update "${path}": ${flaw}`, {
    hint: 'Nothing was changed. Leave out --output, and copy the fields that you want',
  });
}
