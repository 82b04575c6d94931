import { readPem } from '../lib/network/certs.ts';
import { registryPath } from '../lib/deploys/images.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { readAll, readSecret } from '../lib/line/prompt.ts';
import type { World } from '../lib/line/world.ts';

export default defineCommand({
  args: { registry: { is: 'required', summary: 'HOST or HOST:PORT; docker.io for Docker Hub' } },
  flags: {
    username: {
      short: 'u',
      value: 'NAME',
      summary: 'log in; the password or token comes from a prompt or stdin',
    },
    ca: { value: 'FILE', summary: 'also trust this PEM certificate' },
    'plain-http': { kind: 'boolean', summary: 'connect without encryption' },
    shared: { kind: 'boolean', summary: 'let all users pull with these settings (admins only)' },
  },
  details:
    'Tests the settings, then stores them in the cluster with the password sealed. They replace your earlier settings for this registry.',
  examples: [
    'kith registries:add ghcr.io --username me',
    'kith registries:add nas.lan:5000 --plain-http --shared',
  ],
  async run({ api, screen, args, flags, world }) {
    const { username, ca, 'plain-http': isPlain } = flags;
    if (username === undefined && ca === undefined && !isPlain) {
      throw new UsageError('Give --username, --ca or --plain-http', 'Public registries need no settings');
    }
    const path = registryPath(args.registry, flags.shared);
    const body = {
      ca: ca === undefined ? null : readPem(ca),
      username,
      password: username === undefined ? null : await readPassword(world),
      plain_http: isPlain,
    };
    const added = await screen.progress(`Adding ${args.registry}`, () => api.put(path, body));
    if (isPlain && username !== undefined) screen.warn('The password travels to this registry unencrypted');
    if (screen.isJson) screen.json(added);
  },
});

/** Reads all lines of stdin, because some registries take a JSON key file as the password. */
async function readPassword(world: World): Promise<string> {
  const password =
    world.stdin.isTTY === true
      ? await readSecret(world, 'Password or token: ')
      : (await readAll(world)).trim();
  if (password === '')
    throw new UsageError('No password given', 'Type it at the prompt, or pipe it to this command');
  return password;
}
