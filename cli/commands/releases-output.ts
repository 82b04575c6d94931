import { ApiError, CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { newestReleases, namedRelease } from '../lib/deploys/releases.ts';
import { shownOutput } from '../lib/print/shown-output.ts';

const SILENCE_MS = 10 * 60_000;

export default defineCommand({
  ofApp: true,
  args: {
    release: { is: 'optional', summary: 'version, such as v5 (default: the newest with a release command)' },
  },
  details: 'While the command is running, streams its output live from the peer that runs it.',
  examples: ['kith releases:output', 'kith releases:output v5'],
  async run(context) {
    const { api, screen, args, world } = context;
    const appPath = await context.appPath();
    const release =
      args.release === undefined
        ? (await newestReleases(api, appPath, 50)).find((each) => each.output_stream_url !== null)
        : await namedRelease(context, args.release, 'show');
    if (release === undefined || release.output_stream_url === null) {
      const app = await context.app();
      const missing =
        release === undefined ? `No release of ${app} has` : `${release.label} of ${app} has no`;
      throw new CliError(`${missing} ${release === undefined ? 'a ' : ''}release command`, {
        hint: 'Declare one in the Procfile, as in `release: npm run migrate`',
      });
    }
    if (screen.isJson) return screen.json(release);
    try {
      const stream = await api.stream(release.output_stream_url, { timeoutMs: SILENCE_MS });
      for await (const text of shownOutput(stream)) world.stdout.write(text);
      if (release.outcome?.cause === 'release_command') screen.note(release.outcome.reason);
    } catch (error) {
      if (!(error instanceof ApiError) || error.status !== 404) throw error;
      screen.note('The release command has not been started yet. Try again in a moment.');
    }
  },
});
