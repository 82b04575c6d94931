// @module-tag lxcfs
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { guardingHolder } from '../../../agent/dynos/runtimes/docker/networks/guarding-holder.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

test.for(['perl', 'no-perl'])(
  "in LXC, a guard with its own pid and time namespaces keeps the agent's time (%s)",
  async (perl) => {
    await using dir = await tempDir();
    const guard = (guardingHolder({}, { leaseFile: '' }).Entrypoint as string[]).map((arg) =>
      arg.replaceAll('bin/perl', `bin/${perl}`).replace('/run/lease', 'new'),
    );
    const [lxc, agent] = ['in-lxc.sh', 'lxc-agent.ts'].map((name) => join(import.meta.dirname, name));
    const args = ['--pid', '--kill-child', '--mount-proc', 'bash', lxc!, process.execPath, agent!, ...guard];
    const { stdout } = await promisify(execFile)('unshare', args, { cwd: dir.path });
    expect(JSON.parse(stdout)).toEqual({
      isEarly: false,
      otherClocks: { new: false, old: true, oldOnHost: false },
      hasJumped: false,
    });
  },
);
