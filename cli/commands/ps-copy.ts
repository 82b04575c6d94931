import { lstatSync } from 'node:fs';
import { posix, resolve } from 'node:path';
import { CliError, UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { defaultDyno, DYNO_FLAG } from '../lib/dynos/run/default-dyno.ts';
import { unpackTo } from '../lib/deploys/push/unpack.ts';
import { localPath } from '../lib/local-name.ts';
import { formatSize } from '../../src/lib/text/format-size.ts';

const OUTPUT_HINT = 'Choose another name with --output';
/** A dyno may send nothing for a while as it packs a large folder. */
const SILENCE_MS = 150_000;

export default defineCommand({
  ofApp: true,
  args: { file: { is: 'required', summary: "file or folder, relative to the app's folder" } },
  flags: {
    dyno: DYNO_FLAG,
    output: { short: 'o', value: 'PATH', summary: 'local path for the copy' },
  },
  details:
    'Copies a file or folder out of a running dyno. Never overwrites local files, and lists the names that this computer cannot store.',
  examples: [
    'kith ps:copy log/production.log',
    'kith ps:copy /tmp/heap.dump --dyno worker.1 --output ./heap',
  ],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const target = resolve(
      world.cwd,
      flags.output ?? localPath(world.cwd, localName(args.file), OUTPUT_HINT),
    );
    if (lstatSync(target, { throwIfNoEntry: false }) !== undefined) {
      throw new CliError(`Cannot copy to "${target}": it already exists`, {
        hint: OUTPUT_HINT,
      });
    }
    const app = await context.app();
    const name = flags.dyno ?? (await defaultDyno(context));
    const query = new URLSearchParams({ path: args.file });
    const path = `/kith/apps/${encodeURIComponent(app)}/dynos/${encodeURIComponent(name)}/copy?${query.toString()}`;
    const copied = await screen.progress(
      `Copying ${screen.paintErr.cyan(args.file)} from ${name} on ${screen.app(app)}`,
      async () => unpackTo(await api.stream(path, { timeoutMs: SILENCE_MS }), target),
      ({ files, bytes }) => `done, ${files} ${files === 1 ? 'file' : 'files'}, ${formatSize(bytes)}`,
    );
    for (const entry of copied.leftOut) screen.warn(`Skipped ${entry}`);
    if (screen.isJson) screen.json({ path: target, ...copied });
  },
});

function localName(file: string): string {
  const name = posix.basename(file);
  if (name !== '' && name !== '.' && name !== '..') return name;
  throw new UsageError(`Cannot derive a local file name from "${file}"`, 'Specify one with --output');
}
