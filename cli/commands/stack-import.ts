import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { StacksResource } from '../../src/api/hosts/kith-stack.ts';
import { afterRestarts } from '../lib/deploys/host-runtimes.ts';
import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { formatSize } from '../../src/lib/text/format-size.ts';

/** Maps Debian and Docker architecture names to Kith's. */
const ARCHITECTURES: Readonly<Record<string, string>> = {
  amd64: 'x64',
  x86_64: 'x64',
  x64: 'x64',
  arm64: 'arm64',
  aarch64: 'arm64',
};

export default defineCommand({
  args: { file: { is: 'required', summary: '.tar.zst file built by scripts/stack' } },
  flags: {
    arch: {
      value: 'ARCH',
      summary: 'require this architecture: amd64 or arm64 (default: detect from the file)',
    },
  },
  details:
    'To make the file, run `sudo scripts/stack --suite trixie` in a checkout of Kith, on a Debian computer with internet access. That builds debian-13 with the latest fixes; leave out --suite for heroku-24. The file replaces the image of the same stack and architecture.',
  examples: ['kith stack:import kith-stack-trixie-amd64.tar.zst'],
  async run({ api, screen, args, flags, world }) {
    const path = resolve(world.cwd, args.file);
    const arch = flags.arch === undefined ? 'auto' : ARCHITECTURES[flags.arch];
    if (arch === undefined)
      throw new CliError(`Unknown architecture "${flags.arch}"`, { hint: 'Use amd64 or arm64' });
    const bytes = await sizeOf(path);
    const answer = await screen.progress(`Sending ${formatSize(bytes)}`, () =>
      api.upload(`/kith/stacks/${arch}`, { source: () => createReadStream(path), bytes }),
    );
    const found = await afterRestarts(api, screen, JSON.parse(answer) as StacksResource);
    if (screen.isJson) return screen.json(found);
    screen.note(
      'Peers with Docker and a matching architecture are now fetching the image. See `kith stack`.',
    );
  },
});

async function sizeOf(path: string): Promise<number> {
  try {
    const found = await stat(path);
    if (found.isFile()) return found.size;
  } catch (cause) {
    throw new CliError(`Cannot read "${path}"`, { hint: 'Build a stack image with `scripts/stack`', cause });
  }
  throw new CliError(`"${path}" is not a file`);
}
