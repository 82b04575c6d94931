import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { readAppJson } from '../../../../src/deploys/builds/app-json.ts';
import { namesDatabase } from '../../../../src/deploys/builds/postdeploy.ts';
import { decodeText } from '../../../../src/lib/text/decode-text.ts';
import { visibleText } from '../../../../src/lib/text/visible-text.ts';
import { CliError } from '../../line/cli-error.ts';
import { askYesOrNo } from '../../line/confirm.ts';
import type { Context } from '../../line/context.ts';

/** A setup's own add-ons are empty, but a database that the user names may not be. Scripts only get the warning. */
export async function askBeforePostdeploy(
  { screen, world }: Pick<Context, 'screen' | 'world'>,
  dir: string,
  env: Readonly<Record<string, string>>,
): Promise<void> {
  const [key] = Object.entries(env).find((pair) => namesDatabase(...pair)) ?? [];
  if (key === undefined) return;
  const bytes = await readFile(resolve(world.cwd, dir, 'app.json')).catch(() => null);
  const script = bytes && readAppJson(decodeText(bytes)).appJson?.setup.postdeploy;
  if (!script) return;
  screen.warn(`The postdeploy script of app.json may erase data at ${key}: ${visibleText(script)}`);
  if (world.stdin.isTTY !== true || screen.isJson) return;
  if (await askYesOrNo(world, 'Set up the app and run this script?')) return;
  throw new CliError('Nothing was changed. To deploy without the script, run `kith apps:create` and push');
}
