import { decodeText } from '../../src/lib/text/decode-text.ts';
import { CliError } from '../lib/line/cli-error.ts';
import { fileReason } from '../lib/line/file-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { readWhole } from '../lib/line/read-whole.ts';
import { unchecked } from '../lib/api/unchecked.ts';

export default defineCommand({
  args: { manifest: { is: 'required', summary: 'path to addon-manifest.json' } },
  details:
    "A provider is any HTTP service that implements version 3 of Heroku's Add-on Partner API. Its password and SSO salt are stored encrypted in the ledger. To update a provider, register it again.",
  async run({ api, screen, args }) {
    const manifest = readManifest(args.manifest);
    const provider = await screen.progress(`Registering ${args.manifest}`, () =>
      api.post('/kith/providers', unchecked(manifest)),
    );
    if (screen.isJson) return screen.json(provider);
    screen.line(
      `${provider.id} is now available: kith addons:create ${provider.id}:${provider.plans[0] ?? ''} -a APP`,
    );
  },
});

function readManifest(path: string): unknown {
  try {
    return JSON.parse(decodeText(readWhole(path)));
  } catch (cause) {
    if (cause instanceof CliError && cause.cause === undefined) throw cause;
    const reason = cause instanceof CliError ? fileReason(cause.cause) : 'it is not valid JSON';
    throw new CliError(`Cannot register "${path}": ${reason}`, { cause });
  }
}
