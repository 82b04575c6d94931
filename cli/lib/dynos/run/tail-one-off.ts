import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { printLog } from '../../print/print-log.ts';
import { streamLog } from './log-stream.ts';
import { untilAbsent } from './until-absent.ts';

/** Includes lines that the dyno logged before the tail started. */
const LINES = 1_000;

/** Streams a one-off dyno's log until it exits, and returns its exit status. */
export async function tailOneOff(context: Context, dyno: string): Promise<number> {
  const path = `${await context.appPath()}/dynos/${encodeURIComponent(dyno)}` as const;
  const done = new AbortController();
  // A host that loses power logs no exit.
  const lost = untilAbsent(() => context.api.get(path), done.signal).then(() => {
    throw new CliError(`Lost contact with dyno "${dyno}", so its exit status is unknown`, {
      hint: 'Check its host with `kith peers`',
    });
  });
  return Promise.race([followLog(context, dyno), lost]).finally(() => done.abort());
}

async function followLog(context: Context, dyno: string): Promise<number> {
  const { api, screen } = context;
  const query = { lines: LINES, tail: true, dyno };
  const onLost = (reason: string): void => screen.warn(`${reason}. Reconnecting…`);
  let status = 0;
  for await (const lines of streamLog(api, await context.appPath(), query, onLost)) {
    const said = lines.map((line) => saidOf(line, dyno));
    const end = said.findIndex((text) => /^State changed from \S+ to (?:complete|crashed)$/.test(text));
    const count = end === -1 ? lines.length : end + 1;
    await printLog(context, lines.slice(0, count));
    for (const text of said.slice(0, count))
      status = Number(/^Process exited with status (\d+)$/.exec(text)?.[1] ?? status);
    if (end !== -1) return status;
  }
  return status;
}

/** The message of a platform log line about this dyno. Empty for all other lines, including the app's own. */
function saidOf(line: string, dyno: string): string {
  const [, process, text = ''] = /^\S+ heroku\[([^\]]+)\]: (.*)$/.exec(line) ?? [];
  return process === dyno ? text : '';
}
