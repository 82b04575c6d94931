import { checkPath, printChecks, TYPE_ARG } from '../lib/dynos/health-checks.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import type { Context } from '../lib/line/context.ts';
import { parseDuration } from '../../src/lib/text/duration.ts';
import { warnOfUnknownType } from '../lib/dynos/unknown-type.ts';
import { keyValue } from '../../src/lib/text/overridden.ts';

export default defineCommand({
  ofApp: true,
  args: {
    ...TYPE_ARG,
    program: { is: 'rest', summary: 'program and arguments to run without a shell, after --' },
  },
  flags: {
    path: { value: 'PATH', summary: 'HTTP path that must return a status from 200 to 399' },
    content: { value: 'TEXT', summary: 'text that the response must contain' },
    header: {
      kind: 'list',
      value: 'NAME:VALUE',
      summary: 'request header',
      pairs: (word) => keyValue(word, ':'),
    },
    command: { value: 'COMMAND', summary: 'shell command that must exit with status 0' },
    interval: { value: 'TIME', summary: 'pause between checks (default: 10s)' },
    timeout: { value: 'TIME', summary: 'time limit of one check (default: 5s)' },
    retries: { value: 'N', summary: 'failures in a row that restart a dyno (default: 3)' },
    'start-period': { value: 'TIME', summary: "how long a new dyno's failures do not count (default: 30s)" },
    off: { kind: 'boolean', summary: 'turn off all checks, also those of app.json and the image' },
  },
  details:
    'Replaces the previous setting and the dynos of that type. A new dyno gets no traffic until it passes. Without a path or command, changes only the timing of the checks from app.json or the image.',
  examples: [
    'kith checks:set web --path /health',
    "kith checks:set worker --command 'test -e /tmp/ready' --interval 1m",
    'kith checks:set web -- /server healthcheck',
  ],
  async run(context) {
    const { api, screen, args, flags } = context;
    if (args.program.length > 0 && flags.command !== undefined)
      throw new UsageError('Give --command or a program, not both', 'Put the whole shell command in quotes');
    const body = {
      path: flags.path,
      content: flags.content,
      headers: flags.header.length === 0 ? undefined : Object.fromEntries(flags.header.map(parseHeader)),
      command: args.program.length > 0 ? args.program : flags.command,
      interval: parseSeconds(flags.interval),
      timeout: parseSeconds(flags.timeout),
      retries: parseRetries(flags.retries),
      start_period: parseSeconds(flags['start-period']),
    };
    if (flags.off) {
      if (Object.values(body).some((value) => value !== undefined))
        throw new UsageError('Give --off or a check, not both');
      return turnOff(context, args.type);
    }
    const app = await context.app();
    const reply = await screen.progress(
      `Setting the health check for ${args.type} of ${screen.app(app)}`,
      () => api.put(checkPath(app, args.type), body),
    );
    if (screen.isJson) screen.json(reply);
    else if (reply.checks.length > 0) printChecks(screen, [reply]);
    else screen.warn(`${args.type} has no check that this timing applies to. Add --path or --command`);
    for (const note of reply.notes ?? []) screen.warn(note);
    await warnOfUnknownType(context, args.type);
  },
});

async function turnOff(context: Context, type: string): Promise<void> {
  const { api, screen } = context;
  const app = await context.app();
  await screen.finalStep(`Turning off health checks for ${type} of ${screen.app(app)}`, () =>
    api.put(checkPath(app, type), { enabled: false }),
  );
  await warnOfUnknownType(context, type);
}

function parseHeader(text: string): readonly [string, string] {
  const at = text.indexOf(':');
  if (at < 1)
    throw new UsageError(`Expected NAME:VALUE, got "${text}"`, 'Example: --header Host:example.com');
  return [text.slice(0, at), text.slice(at + 1).trim()];
}

function parseSeconds(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const seconds = parseDuration(text);
  if (seconds === null) throw new UsageError(`Invalid duration "${text}"`, 'Examples: 30s or 5m');
  return seconds;
}

function parseRetries(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (!/^\d+$/.test(text))
    throw new UsageError(`Expected a number of retries, got "${text}"`, 'Example: --retries 5');
  return Number(text);
}
