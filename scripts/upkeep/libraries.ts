import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gt, rsort } from 'semver';
import { z } from 'zod';
import { jsonOrNull } from '../../src/lib/text/json-or-null.ts';
import { ROOT } from '../lib/agent-process.ts';
import { run } from '../lib/kith.ts';
import { finding, type Findings } from './finding.ts';

type Pins = Readonly<Record<string, string>>;

const WITHIN_MS = 60_000;

const manifest = z.object({ dependencies: z.record(z.string(), z.string()) });
/** npm prints a single version without a list. */
const releases = z.union([z.string().transform((one) => [one]), z.array(z.string()).min(1)]);

export function pinnedLibraries(): Pins {
  const text = readFileSync(join(ROOT, 'scripts', 'libraries', 'package.json'), 'utf8');
  return manifest.parse(JSON.parse(text)).dependencies;
}

/** Nothing else moves an exact version, and many security fixes are released without an advisory. */
export async function* checkLibraries(pins: Pins, registry?: string): Findings {
  for (const [name, version] of Object.entries(pins))
    yield finding(`${name} ${version}`, () => mustBeNewest(name, version, registry));
}

async function mustBeNewest(name: string, version: string, registry: string | undefined): Promise<void> {
  const from = registry === undefined ? [] : [`--registry=${registry}`];
  const args = ['view', `${name}@^${version}`, 'version', '--json', '--no-update-notifier', ...from];
  const { stdout, stderr } = await run('npm', args, { withinMs: WITHIN_MS });
  const [newest] = rsort(releases.safeParse(jsonOrNull(stdout)).data ?? []);
  if (newest === undefined) throw new Error(`npm listed no releases: ${stderr.trim()}`);
  if (gt(newest, version))
    throw new Error(`${newest} is out. Run: npm install -E -w scripts/libraries ${name}@${newest}`);
}
