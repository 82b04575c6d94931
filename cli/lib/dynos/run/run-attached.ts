import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { DynoResource } from '../../../../src/api/dynos/dyno.ts';
import { attachTo } from './attach.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import type { Terminal } from '../../line/terminal.ts';

export type Captured = { readonly status: number; readonly output: string };

/**
 * Starts a remote process and attaches the local terminal until it exits.
 * @param label progress text shown while connecting
 * @param start requests the process and resolves to a dyno with an `attach_url`
 * @returns the exit status of the process
 */
export async function runAttached(
  { api, screen, world }: Pick<Context, 'api' | 'screen' | 'world'>,
  terminal: Terminal,
  label: string,
  start: () => Promise<DynoResource>,
  onConnected?: (dyno: DynoResource) => void,
): Promise<number> {
  const { dyno: started, stream } = await screen.progress(
    label,
    async (update) => {
      const dyno = await start();
      update(`connecting, ${dyno.name}`);
      const stream = await api.upgrade(`/kith/attach/${secretOf(dyno.attach_url)}`, 'kith-attach');
      return { dyno, stream };
    },
    ({ dyno }) => `up, ${dyno.name}`,
  );
  onConnected?.(started);
  return attachTo(stream.socket, stream.head, world, terminal.hasTty, (warning) => screen.warn(warning));
}

/** Attaches to a remote process without input, and collects its stdout and stderr until it exits. */
export async function captureOutput({ api, world }: Context, dyno: DynoResource): Promise<Captured> {
  const { socket, head } = await api.upgrade(`/kith/attach/${secretOf(dyno.attach_url)}`, 'kith-attach');
  const sink = new PassThrough();
  const output = text(sink);
  const status = await attachTo(
    socket,
    head,
    { ...world, stdin: Readable.from([]), stdout: sink, stderr: sink },
    false,
  );
  sink.end();
  return { status, output: (await output).trim() };
}

/**
 * Extracts SECRET from `rendezvous://HOST:PORT/SECRET`. We ignore the host and attach through the address already in
 * use.
 */
export function secretOf(attachUrl: string | null): string {
  const secret = /^[a-z]+:\/\/[^/]+\/([^/?]+)/.exec(attachUrl ?? '')?.[1];
  if (secret === undefined) throw new CliError('The peer did not return an attach URL');
  return secret;
}
