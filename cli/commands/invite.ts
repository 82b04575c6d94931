import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { parseDuration } from '../../src/lib/text/duration.ts';

export default defineCommand({
  flags: {
    ttl: { value: 'TIME', summary: 'how long the invite is valid: 30m, 12h, 2d (default: 1h)' },
  },
  details:
    'Each invite admits one host and can be used once. The new host needs only this token to join. To revoke an invite, find it with `kith tokens --all`, and run `kith tokens:revoke ID`.',
  async run({ api, screen, flags }) {
    const seconds = parseDuration(flags.ttl ?? '1h');
    if (seconds === null || seconds === 0)
      throw new UsageError(`Invalid duration "${flags.ttl}"`, 'Examples: 30m, 12h or 2d');
    const invite = await api.post('/kith/invites', { ttl_seconds: seconds });
    if (screen.isJson) return screen.json(invite);
    screen.line(invite.token);
    screen.note(
      `This invite admits one host and expires in ${flags.ttl ?? '1h'}. Start the agent on that host, then run: kith join TOKEN`,
    );
    screen.note('Or do both in one step: kith agent --join TOKEN');
  },
});
