import { resolve } from 'node:path';
import { keyFingerprint, parseSigningKey } from '../../src/api/hosts/package-signature.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { readWhole } from '../lib/line/read-whole.ts';

export default defineCommand({
  args: { setting: { is: 'required', summary: 'key=FILE, with a public Ed25519 key in the format of SSH' } },
  details:
    'From then on, the cluster upgrades only to Debian packages that this key has signed, also from the dashboard. Replaces the previous key.',
  examples: ['kith upgrade:set key=release.pub'],
  async run({ api, args, screen, world }) {
    const file = /^key=(.+)$/.exec(args.setting)?.[1];
    if (file === undefined) throw new UsageError(`Expected key=FILE, got "${args.setting}"`);
    // Parsing here keeps a private key that was named by mistake on this computer.
    const key = parseSigningKey(readWhole(resolve(world.cwd, file)).toString());
    await screen.finalStep(`Pinning ${keyFingerprint(key)}`, () => api.put('/kith/upgrade/key', { key }));
  },
});
