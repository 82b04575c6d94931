import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { mountOf, parseMounts } from '../../../src/dynos/folders/mount-table.ts';
import { connectEngine } from '../../lib/docker/engine.ts';
import { startLineHelper, type LineHelper } from '../../lib/docker/line-helper.ts';
import { Toolbox, withToolbox } from '../../lib/docker/toolbox.ts';
import { LOOK_ARGS, LOOK_ENV } from './look-script.ts';
import { helperName } from '../../lib/docker/helper-name.ts';

/**
 * Starts the script where it sees what Docker sees. The installed service is not root and cannot see /home, so it uses a
 * container. That follows the host's mounts only if they propagate, as they do under systemd.
 * Without Docker, only backups use the folder, and they see what the agent sees.
 */
export async function startLookHelper(stackImage: string, hasDocker: boolean): Promise<LineHelper> {
  const root = mountOf(parseMounts(await readFile('/proc/self/mountinfo', 'utf8')), '/');
  const needsContainer = hasDocker && process.getuid?.() !== 0 && root?.isPropagated === true;
  return await (needsContainer ? lookInContainer(stackImage) : lookInProcess());
}

export async function lookInContainer(stackImage: string): Promise<LineHelper> {
  const engine = await connectEngine();
  const toolbox = new Toolbox(engine, stackImage);
  await toolbox.ensure();
  return await withToolbox({ toolbox }, () =>
    startLineHelper(engine, {
      name: helperName('folder-watcher'),
      Image: toolbox.name,
      Entrypoint: ['/usr/sbin/chroot', '/host', '/bin/sh', ...LOOK_ARGS],
      Env: Object.entries(LOOK_ENV).map((pair) => pair.join('=')),
      // The Engine makes this mount `rslave`, because it contains the Engine's own folder.
      HostConfig: { Binds: ['/:/host:ro'], CapAdd: ['SYS_CHROOT', 'DAC_READ_SEARCH'] },
    }),
  );
}

export async function lookInProcess(): Promise<LineHelper> {
  const child = spawn('/bin/sh', LOOK_ARGS, { cwd: '/', env: LOOK_ENV, stdio: ['pipe', 'pipe', 'ignore'] });
  await once(child, 'spawn');
  const lines = createInterface({ input: child.stdout });
  child.stdin.on('error', () => {});
  // A look that hangs outlives the shell, and keeps its output open.
  child.once('exit', () => lines.close());
  (child.stdout as Socket).unref();
  return { input: child.stdin, lines: lines[Symbol.asyncIterator]() };
}
