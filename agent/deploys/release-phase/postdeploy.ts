import type { Duplex } from 'node:stream';
import { POSTDEPLOY_TYPE } from '../../../src/ledger/volumes/lent-volumes.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { UserEmail } from '../../../src/ledger/values.ts';
import type { Release } from '../../../src/ledger/releases/release-types.ts';
import { FRAME, FrameDecoder, parseExit } from '../../../src/api/dynos/attach-frames.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { LinePrinter } from './print-lines.ts';
import { isFirstDeploy, postdeployByHand } from '../../../src/deploys/builds/postdeploy.ts';
import { visibleText } from '../../../src/lib/text/visible-text.ts';

/** A release command outlasts a lost connection or a killed agent, but only a setup then goes on to the script. */
export function announcePostdeploy(
  { app, release }: { readonly app: App; readonly release: Release },
  print: (line: string) => void,
): void {
  const script = release.slug?.setup?.postdeploy ?? null;
  if (script === null || release.status !== 'pending' || app.setup?.settled === null || !isFirstDeploy(app))
    return;
  print('The postdeploy script follows the release command.');
  print(`If this deploy is interrupted before then, run: ${visibleText(postdeployByHand(app, script))}`);
}

/**
 * Runs `scripts.postdeploy` from app.json in a one-off dyno. There are no retries: the user reruns an interrupted
 * script.
 * @returns the exit status; null if there is no script, or if `print` is null, which runs it detached
 */
export async function runPostdeploy(
  localPeer: Pick<LocalPeer, 'runOneOff'>,
  { app, release }: { readonly app: App; readonly release: Release },
  user: UserEmail,
  print: ((line: string) => void) | null,
  signal: AbortSignal,
): Promise<{ readonly status: number | null } | null> {
  const command = release.slug?.setup?.postdeploy ?? null;
  if (command === null) return null;
  const request = { app: app.id, command, env: {}, size: null, type: POSTDEPLOY_TYPE };
  const by = { user, request: null };
  if (print === null) {
    await localPeer.runOneOff({ ...request, attach: null }, by);
    return null;
  }
  print('Running postdeploy command...');
  print('');
  const { attach } = await localPeer.runOneOff({ ...request, attach: { tty: null } }, by);
  const status = attach === null ? null : await printOutput(attach, print, signal);
  print('');
  if (status === 0) print('Postdeploy command succeeded.');
  else {
    print(
      ` !     Postdeploy command ${status === null ? 'was interrupted' : `exited with status ${status}`}`,
    );
    // A failed app setup destroys its app.
    const isKept = app.setup === null || app.setup.settled !== null;
    if (isKept)
      print(` !     The app was still deployed. To rerun the command: ${postdeployByHand(app, command)}`);
  }
  return { status };
}

/** @returns the exit status, or null if it is unknown */
async function printOutput(
  attach: Duplex,
  print: (line: string) => void,
  signal: AbortSignal,
): Promise<number | null> {
  const stop = (): void => void attach.destroy();
  signal.addEventListener('abort', stop, { once: true });
  const decoder = new FrameDecoder();
  const output = new LinePrinter(print);
  try {
    for await (const chunk of attach) {
      for (const { type, payload } of decoder.push(chunk as Buffer)) {
        if (type === FRAME.data) output.write(payload);
        if (type !== FRAME.exit) continue;
        output.end();
        return parseExit(payload).status ?? 128;
      }
    }
    return null;
  } finally {
    signal.removeEventListener('abort', stop);
    attach.destroy();
  }
}
